// A program of 0.5.0: a van uploads a job, and the office asks who wrote it. Its data is in the current directory.
#include <stdio.h>
#include <stdlib.h>
#include <weft/weft.h>

static void must(weft_code code) {
    if (code == WEFT_OK) return;
    fprintf(stderr, "%s: %s\n", weft_code_name(code), weft_why());
    exit(1);
}

int main(void) {
    weft_replica *van, *office;
    weft_shape* shape;
    weft_batch* writes;
    const weft_value *pending, *page, *stamp;
    must(weft_open("van", "name = 'van'\npeer = 'inproc:office'", &van));
    must(weft_shape_new("{\"job\": [{\"name\": \"site\", \"type\": \"string\"}]}", &shape));

    const weft_value name = weft_text("site"), site = weft_text("Pump 3");
    const weft_value job = {WEFT_OBJECT, 0, 0, NULL, 0, &site, &name, 1};
    must(weft_batch_new(&writes));
    weft_write(writes, WEFT_NAMES("job:1"), shape, NULL, &job, NULL, WEFT_CHECK_FIRST);
    must(weft_commit(van, writes, NULL));
    must(weft_pending(van, &pending));
    if (weft_wait_until_uploaded(van, 0) != WEFT_TIMED_OUT) return 1;

    must(weft_open("office", "name = 'office'\nlisten = 'inproc:office'\ncache_bytes = 0", &office));
    must(weft_wait_until_uploaded(van, 60000));
    must(weft_wait_for_peer(office, "van", "gave_all", 60000));
    must(weft_find(office, "job:", shape,
                   "{\"where\": {\"search\": [\"pump\", \"site\"]}, \"first\": 5, \"start_after\": \"\"}", &page));
    must(weft_last_write(office, "job:1", shape, "site", &stamp));
    printf("%s, then %zu job by %s\n", weft_field(pending, "state")->data, weft_field(page, "records")->count,
           weft_field(stamp, "member")->data);

    const void* all[] = {pending, page, stamp, writes, shape, van, office};
    for (size_t i = 0; i < sizeof all / sizeof *all; ++i) weft_free(all[i]);
    return 0;
}
