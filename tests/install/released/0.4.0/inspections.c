// A program of 0.4.0: records with a photo, in an encrypted directory. It keeps its data in the current directory.
#include <stdio.h>
#include <stdlib.h>
#include <weft/weft.h>

static void must(weft_code code) {
    if (code == WEFT_OK) return;
    fprintf(stderr, "%s: %s\n", weft_code_name(code), weft_why());
    exit(1);
}

int main(void) {
    static const char key[] = "a key of thirty-two bytes, this.";
    FILE* file = fopen("pump.txt", "w");
    if (!file || fputs("it leaks", file) < 0 || fclose(file) != 0) return 1;

    weft_replica* r;
    weft_shape* shape;
    weft_batch* writes;
    const weft_value *photo, *found, *record;
    must(weft_open_with_key("office", "name = 'office'", key, 32, &r));
    must(weft_shape_new("{\"inspection\": [{\"name\": \"site\", \"type\": \"string\"},"
                        "{\"name\": \"photo\", \"type\": \"string\"},"
                        "{\"name\": \"done\", \"type\": \"bool\", \"default\": false}]}",
                        &shape));
    must(weft_attach(r, WEFT_NAMES("inspection:1"), "pump.txt", NULL, WEFT_NO_REFERENCE, &photo));

    const weft_value names[] = {weft_text("site"), weft_text("photo")};
    const weft_value items[] = {weft_text("Pump 3"), weft_text(photo->data)};
    const weft_value edited = {WEFT_OBJECT, 0, 0, NULL, 0, items, names, 2};
    must(weft_batch_new(&writes));
    weft_write(writes, WEFT_NAMES("inspection:1"), shape, NULL, &edited, NULL, WEFT_DOCUMENT);
    must(weft_commit(r, writes, NULL));
    weft_free(r);

    if (weft_open("office", "name = 'office'", &r) != WEFT_WRONG_KEY) return 1;
    must(weft_open_with_key("office", "name = 'office'", key, 32, &r));
    must(weft_find(r, "inspection:", shape, "{\"where\": [\"done\", \"=\", false]}", &found));
    must(weft_read(r, WEFT_NAMES("inspection:1"), shape, 0, &record));
    must(weft_read_attachment(r, weft_field(record, "photo")->data, "copy.txt", 30000));

    char content[16];
    file = fopen("copy.txt", "r");
    if (!file || !fgets(content, sizeof content, file) || fclose(file) != 0) return 1;
    printf("%zu open: %s, %s\n", weft_field(found, "records")->count, weft_field(record, "site")->data, content);

    const void* all[] = {photo, found, record, writes, shape, r};
    for (size_t i = 0; i < sizeof all / sizeof *all; ++i) weft_free(all[i]);
    return 0;
}
