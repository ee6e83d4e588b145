// The cases of the C interface. c_test.py runs each in a process and a directory of its own.
// usage: cases [NAME]      without a name it lists the names of the errors
#include "checks.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <weft/weft.h>

static weft_replica* r;
static weft_batch* b;

// The tests leave most values to the end of the process.
static const weft_value* get(weft_replica* from, weft_names path) {
    const weft_value* out;
    OK(weft_get(from, path, &out));
    return out;
}
static const weft_value* ask(const char* method, weft_names path, const char* body) {
    const weft_value* out;
    OK(weft_ask(r, method, path, NULL, weft_text(body), &out));
    return out;
}
static const weft_value* next(weft_queue* from) {
    const weft_value* out;
    OK(weft_next(from, -1, &out));
    return out;
}
static int is_readable(weft_queue* queue, int timeout_ms) {
    struct pollfd asked = {-1, POLLIN, 0};
    OK(weft_descriptor(queue, &asked.fd));
    return poll(&asked, 1, timeout_ms) == 1;
}

static void values_keep_their_kinds(void) {
    weft_value all[] = {weft_null(),
                        weft_bool(7),
                        weft_int(INT64_MIN),
                        weft_real(2),
                        weft_real(1e308 * 10),
                        weft_text(""),
                        weft_text("{\"time\":5} \xc3\xa9, and longer"),
                        weft_bytes("\xff\0a", 3),
                        weft_bytes(NULL, 0),
                        weft_value_of(WEFT_TIME, 5, 0, NULL, 0),
                        weft_value_of(WEFT_UINT, -1, 0, NULL, 0),
                        weft_value_of(WEFT_JSON, 0, 0, "[1,{}]", 6)};
    for (size_t i = 0; i < sizeof all / sizeof *all; ++i) {
        weft_set(b, N("alone"), all[i]);
        weft_set_register(b, N("map", "time"), all[i]);
        OK(weft_commit(r, b, NULL));
        const weft_value* both[] = {get(r, N("alone")), weft_field(get(r, N("map")), "time")};
        for (int k = 0; k < 2; ++k) {
            CHECK(both[k]->kind == all[i].kind && both[k]->integer == all[i].integer &&
                  both[k]->size == all[i].size);
            CHECK(all[i].kind != WEFT_REAL || both[k]->real == all[i].real);
            CHECK(all[i].size == 0 || memcmp(both[k]->data, all[i].data, all[i].size) == 0);
        }
    }
}

static void every_type_is_written_and_read(void) {
    const weft_value* none;
    weft_add(b, N("set"), weft_bytes("a", 1));
    weft_add(b, N("set"), weft_bytes("b", 1));
    weft_remove(b, N("set"), weft_bytes("a", 1));
    weft_edit(b, N("text"), 0, 0, weft_text("h\xc3\xa9llo you"));
    weft_edit(b, N("text"), 1, 4, weft_text("i"));
    weft_edit(b, N("text"), 2, 1, weft_text(""));
    weft_ops(
        b,
        "[{\"op\":\"set\",\"key\":\"flag\",\"type\":\"flag\",\"value\":true},"
        "{\"op\":\"set\",\"key\":\"mv\",\"type\":\"mv_register\",\"value\":4},"
        "{\"op\":\"incr\",\"key\":\"stock\",\"by\":2,\"at_least\":0},"
        "{\"op\":\"insert\",\"key\":\"list\",\"values\":[7,8]},"
        "{\"op\":\"insert\",\"key\":\"list\",\"as\":\"map\",\"values\":[{\"time\":1,\"n\":1}]},"
        "{\"op\":\"put\",\"key\":\"doc\",\"type\":\"remove_wins_map\",\"value\":{\"a\":1}},"
        "{\"op\":\"put\",\"key\":\"top\",\"type\":\"sorted_set\",\"field\":\"ann\",\"value\":3}]");
    weft_set(b, N("doc", "b"), weft_int(2));
    weft_increment(b, N("top", "ann"), 2);
    weft_delete(b, N("list", "0"));
    weft_delete(b, N("list", "1", "n"));
    OK(weft_commit(r, b, NULL));
    CHECK(get(r, N("set"))->count == 1 && get(r, N("set"))->items[0].kind == WEFT_BYTES);
    CHECK(is(get(r, N("text")), "hiyou"));
    CHECK(get(r, N("flag"))->kind == WEFT_BOOL && get(r, N("mv"))->items[0].integer == 4);
    CHECK(get(r, N("list", "0"))->integer == 8 && get(r, N("list"))->items[1].kind == WEFT_OBJECT);
    CHECK(get(r, N("doc"))->count == 2 && weft_field(get(r, N("top")), "ann")->real == 5);

    weft_set(b, N("top", "bob"), weft_int(1));
    weft_set(b, N("list", "0"), weft_int(9));
    weft_set(b, N("list", "1", "done"), weft_bool(1));
    OK(weft_commit(r, b, NULL));
    CHECK(get(r, N("top"))->count == 2 && get(r, N("list"))->items[0].integer == 9);
    CHECK(weft_field(get(r, N("list", "1")), "done"));
    weft_set(b, N("stock"), weft_int(0));
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "stock");
    weft_set(b, N("set", "field"), weft_int(0));
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "set");
    weft_increment(b, N("stock"), -3);
    FAILS(weft_commit(r, b, NULL), BOUND_EXCEEDED, "stock");
    weft_increment(b, N("set"), 1);
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "set");
    weft_edit(b, N("mv"), 0, 0, weft_text("x"));
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "mv");
    weft_batch_type(b, "counter");
    weft_insert(b, N("new"), 0, weft_int(1));
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "makes a list");
    weft_batch_type(b, "counter");
    weft_set_register(b, N("new"), weft_int(1));
    FAILS(weft_commit(r, b, NULL), INVALID_ARGUMENT, "no type");
    weft_batch_type(b, "remove_wins_set");
    weft_batch_area(b, "");
    weft_add(b, N("new"), weft_int(1));
    OK(weft_commit(r, b, NULL));
    CHECK(strstr(get(r, N("new"))->data, "remove_wins_set"));
    weft_ops(b, "{\"op\":\"expire\",\"key\":\"doc\",\"expires_at_ms\":1}");
    OK(weft_commit(r, b, NULL));
    FAILS(weft_get(r, N("doc"), &none), NOT_FOUND, "doc");
    FAILS(weft_get(r, N("doc", "a"), &none), NOT_FOUND, "doc");
}

static weft_code move_one(weft_replica* from, void* to) {
    int64_t before = get(from, N("n"))->integer;
    weft_increment(b, N("n"), -1);
    OK(weft_commit(from, b, NULL));
    CHECK(get(from, N("n"))->integer == before - 1);
    FAILS(weft_close(from), NESTED_TRANSACTION, "inside");
    FAILS(weft_transact(from, NULL, move_one, to, NULL), NESTED_TRANSACTION, "inside");
    weft_increment(b, N("n"), 1);
    weft_commit(to, b, NULL); // a failure counts, though it is ignored
    return before > 0 ? WEFT_OK : 1000;
}

static void a_transaction_over_areas_is_all_or_nothing(void) {
    weft_replica* site;
    const weft_value* keys;
    OK(weft_area(r, "site", &site));
    weft_increment(b, N("n"), 1);
    weft_batch_area(b, "site");
    weft_increment(b, N("n"), 10);
    weft_set(b, N("other"), weft_null());
    OK(weft_commit(r, b, NULL));
    FAILS(weft_transact(r, NULL, move_one, site, NULL), INVALID_ARGUMENT, "site");
    OK(weft_transact(r, N("site"), move_one, site, NULL));
    CHECK(weft_transact(r, N("site"), move_one, site, NULL) == 1000);
    CHECK(get(r, N("n"))->integer == 0 && get(site, N("n"))->integer == 11);
    OK(weft_ask(site, "GET", N("keys"), NULL, weft_null(), &keys));
    CHECK(weft_field(keys, "keys")->count == 2);
}

static void sql_status_and_servers_answer(void) {
    const weft_value* out;
    weft_value name = weft_text("it's a rather long name");
    weft_set(b, N("city:1", "name"), name);
    weft_set(b, N("city:1", "size"), weft_int(7));
    OK(weft_commit(r, b, NULL));
    OK(weft_sql(r, "select size, x'00' from city where name = ?", &name, 1, &out));
    const weft_value* row = weft_field(out, "rows")->items[0].items;
    CHECK(is(weft_field(out, "columns")->items, "size") && row[0].integer == 7 &&
          row[1].kind == WEFT_BYTES);
    FAILS(weft_sql(r, "selec", NULL, 0, &out), INVALID_ARGUMENT, "selec");
    CHECK(is(weft_field(ask("GET", N("status"), ""), "name"), "a"));
    FAILS(weft_serve(r, "http = '0.0.0.0:0'", NULL), INVALID_ARGUMENT, "TLS");
    OK(weft_serve(r, "http = '127.0.0.1:0' \n health = [{name = 'printer', run = ['false']}]",
                  &out));
    while (!strstr(ask("GET", N("health"), "")->data, "printer")) poll(NULL, 0, 10);
    FAILS(weft_serve(r, NULL, NULL), IO_FAILED, "already");
    CHECK(strstr(weft_field(out, "http")->data, "http://127.0.0.1:"));
    // NOLINTNEXTLINE(bugprone-command-processor): a fixed command
    CHECK(system("test \"$(\"$WEFT\" get --dir a city:1 --field size)\" = 7") == 0);
}

static void events_wait_in_their_queues(void) {
    weft_queue *changes, *presence, *messages, *durable;
    weft_change* change;
    const weft_value* event;
    OK(weft_watch(r, N("prefix", "a&b"), &changes));
    OK(weft_watch(r, N("presence", "true"), &presence));
    OK(weft_watch(r, N("topic", "door"), &messages));
    OK(weft_next(changes, 0, &event));
    CHECK(event == NULL && !is_readable(changes, 0));
    weft_set(b, N("a&b1"), weft_int(1));
    weft_set(b, N("a"), weft_int(1));
    weft_set(b, N("a&b2"), weft_int(2));
    OK(weft_commit(r, b, &change));
    OK(weft_when(change, "disk", -1, &durable));
    CHECK(weft_field(next(durable), "acknowledged"));
    CHECK(is_readable(changes, -1) && is(weft_field(next(changes), "key"), "a&b1"));
    CHECK(is_readable(changes, 0) && is(weft_field(next(changes), "key"), "a&b2") &&
          !is_readable(changes, 0));
    ask("POST", N("presence", "at"), "{\"value\":\"dock\"}");
    CHECK(is(weft_field(weft_field(next(presence), "entries"), "at"), "dock"));
    ask("POST", N("messages"), "{\"topic\":\"door\",\"text\":\"open\"}");
    CHECK(is(weft_field(next(messages), "text"), "open"));
    OK(weft_free(presence));
    OK(weft_free(r));
    CHECK(is_readable(changes, 0));
    FAILS(weft_next(changes, -1, &event), CLOSED, "closed");
    OK(weft_free(changes));
}

static void a_queue_that_nobody_reads_ends(void) {
    static char large[1000000];
    weft_queue *unread, *last;
    const weft_value* event;
    OK(weft_watch(r, NULL, &unread));
    OK(weft_watch(r, N("prefix", "last"), &last));
    for (int i = 0; i < 20; ++i) {
        weft_set(b, N("large"), weft_bytes(large, sizeof large));
        weft_set(b, N("last"), weft_int(i));
        OK(weft_commit(r, b, NULL));
        next(last);
    }
    while (weft_next(unread, 0, &event) == WEFT_OK)
        CHECK(event != NULL && weft_free(event) == WEFT_OK);
    FAILS(weft_next(unread, 0, &event), OVER_BUDGET, "watch anew");
}

static void a_stream_of_ones_own_brings_a_conflict(void) {
    weft_replica* away;
    weft_queue* conflicts;
    weft_change* change;
    const weft_value* none;
    int ends[2];
    char choice[100];
    OK(weft_open("b", "name = 'b' \n cluster = 'c' \n peer = ['own:cable']", &away));
    FAILS(weft_get(away, N("k"), &none), NOT_HERE_YET, "");
    OK(weft_watch(r, N("conflicts", "true"), &conflicts));
    weft_ops(b, "{\"op\":\"set\",\"key\":\"k\",\"type\":\"mv_register\",\"value\":1}");
    OK(weft_commit(r, b, NULL));
    weft_ops(b, "{\"op\":\"set\",\"key\":\"k\",\"type\":\"mv_register\",\"value\":2}");
    OK(weft_commit(away, b, &change));
    FAILS(weft_wait(change, "replicated=2", 1), TIMED_OUT, "");
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    FAILS(weft_link(away, "cabel", ends[0], ends[0]), NOT_FOUND, "own:cabel");
    OK(weft_link(away, "cable", ends[0], ends[0]));
    OK(weft_link(r, NULL, ends[1], ends[1]));
    CHECK(close(ends[0]) == 0 && close(ends[1]) == 0);
    OK(weft_wait(change, "replicated=2", -1));
    CHECK(strstr(next(conflicts)->data, "\"k\"") && get(r, N("k"))->count == 2);
    const weft_value* open = weft_field(ask("GET", N("conflicts"), ""), "conflicts")->items;
    snprintf(choice, sizeof choice, "{\"id\":\"%s\",\"value\":3,\"who\":\"me\"}",
             weft_field(open, "id")->data);
    ask("POST", N("conflicts", "k"), choice);
    CHECK(get(r, N("k"))->count == 1 && get(r, N("k"))->items[0].integer == 3);
    OK(weft_free(away));
}

static void misuse_is_an_error_and_sets_no_output(void) {
    weft_replica* other = r;
    weft_value own = weft_null();
    const weft_value* out = &own;
    weft_queue* queue = NULL;
    FAILS(weft_open(NULL, NULL, &other), INVALID_ARGUMENT, "null");
    FAILS(weft_open("x", "name = 'x'", NULL), INVALID_ARGUMENT, "null");
    FAILS(weft_open("x", "nam = 'x'", &other), INVALID_ARGUMENT, "name");
    FAILS(weft_open("x", "http = ':1'", &other), INVALID_ARGUMENT, "weft_serve");
    FAILS(weft_open("x", "name = 'x' \n listen = 'tcp://0.0.0.0:0'", &other), INVALID_ARGUMENT,
          "insecure");
    FAILS(weft_open("a", NULL, &other), LOCKED, "");
    FAILS(weft_area(r, "*", &other), INVALID_ARGUMENT, "");
    FAILS(weft_get(NULL, N("k"), &out), INVALID_ARGUMENT, "null");
    FAILS(weft_get((weft_replica*)b, N("k"), &out), INVALID_ARGUMENT, "another kind");
    FAILS(weft_get(r, NULL, &out), INVALID_ARGUMENT, "empty");
    FAILS(weft_sql(r, "select ?", NULL, 1, &out), INVALID_ARGUMENT, "null");
    FAILS(weft_ask(r, "GET", NULL, NULL, own, &out), NOT_FOUND, "no such path");
    FAILS(weft_ask(r, "GET", N("watch"), NULL, own, &out), INVALID_ARGUMENT, "weft_watch");
    FAILS(weft_watch(r, N("prefix"), &queue), INVALID_ARGUMENT, "no value");
    FAILS(weft_transact(r, NULL, NULL, NULL, NULL), INVALID_ARGUMENT, "null");
    FAILS(weft_link(r, NULL, -1, -1), INVALID_ARGUMENT, "descriptor");
    FAILS(weft_free(&own), INVALID_ARGUMENT, "none of weft's");
    weft_value wrong[] = {weft_text(NULL), weft_text("\xff"), weft_bytes("", SIZE_MAX),
                          weft_value_of(99, 0, 0, NULL, 0), weft_value_of(WEFT_JSON, 0, 0, "[", 1)};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; ++i) {
        OK(weft_set(b, N("k"), own));
        weft_set(b, N("wrong"), wrong[i]);
        CHECK(weft_commit(r, b, NULL) != WEFT_OK);
        FAILS(weft_get(r, N("k"), &out), NOT_FOUND, "k");
    }
    OK(weft_free(b));
    FAILS(weft_free(b), INVALID_ARGUMENT, "freed");
    FAILS(weft_set(b, N("k"), own), INVALID_ARGUMENT, "freed");
    CHECK(other == r && out == &own && queue == NULL && access("x", F_OK) != 0);
}

static weft_code free_inside(weft_replica* last, void* queue) {
    weft_increment(b, N("n"), 1);
    return weft_commit(last, b, NULL) | weft_free(queue) | weft_free(last);
}

static void handles_are_freed_in_any_order(void) {
    for (int i = 0; i < 5; ++i) {
        weft_replica* site;
        weft_change* change;
        weft_queue* queue;
        OK(weft_area(r, "site", &site));
        OK(weft_watch(site, NULL, &queue));
        weft_increment(b, N("n"), 1);
        OK(weft_commit(site, b, &change));
        const weft_value* count = get(site, N("n"));
        CHECK(count->integer == i + 1);
        const void* all[] = {r, site, change, queue, count};
        for (int k = 0; k < 5; ++k) {
            OK(weft_free(all[(i + k) % 5]));
            if (i == 0 && k == 1) FAILS(weft_wait(change, "disk", -1), CLOSED, "closed");
        }
        OK(weft_open("a", NULL, &r));
    }
    weft_queue* queue;
    OK(weft_watch(r, NULL, &queue));
    OK(weft_transact(r, NULL, free_inside, queue, NULL));
    OK(weft_open("a", NULL, &r));
    CHECK(get(r, N("n"))->integer == 1);
}

static void* write_until_closed(void* commits) {
    weft_batch* own;
    OK(weft_batch_new(&own));
    for (;; ++*(int64_t*)commits) {
        weft_change* change;
        weft_queue* queue = NULL;
        weft_increment(own, N("n"), 1);
        weft_code code = weft_commit(r, own, &change);
        if (code == WEFT_CLOSED) return NULL;
        OK(code);
        weft_watch(r, NULL, &queue);
        weft_wait(change, "disk", -1);
        weft_ask(r, "GET", N("status"), NULL, weft_null(), NULL);
        OK(weft_free(change) | weft_free(queue));
    }
}

static void a_close_ends_the_calls_of_other_threads(void) {
    pthread_t threads[3];
    int64_t commits[3] = {0};
    weft_queue* changes;
    OK(weft_watch(r, NULL, &changes));
    for (int i = 0; i < 3; ++i)
        CHECK(pthread_create(&threads[i], NULL, write_until_closed, &commits[i]) == 0);
    for (int i = 0; i < 50; ++i) next(changes);
    OK(weft_close(r));
    for (int i = 0; i < 3; ++i) pthread_join(threads[i], NULL);
    OK(weft_close(r));
    OK(weft_open("a", NULL, &r));
    CHECK(get(r, N("n"))->integer == commits[0] + commits[1] + commits[2]);
}

static void write_at_exit(void) {
    weft_increment(b, N("n"), 1);
    OK(weft_commit(r, b, NULL));
    FAILS(weft_close(NULL), INVALID_ARGUMENT, "null");
}

static void fork_and_exit_leave_the_replica_alone(void) {
    int status = -1;
    write_at_exit();
    if (fork() == 0) {
        FAILS(weft_close(r), CLOSED, "fork");
        _exit(weft_free(r));
    }
    CHECK(wait(&status) > 0 && status == 0);
    atexit(write_at_exit);
    exit(0);
}

static void a_commit_that_has_returned_outlives_its_process(void) {
    int status = -1;
    OK(weft_close(r));
    if (fork() == 0) {
        OK(weft_open("a", NULL, &r));
        OK(weft_batch_new(&b));
        for (int order = 0; order < 20; ++order) {
            OK(weft_increment(b, WEFT_NAMES("orders"), 1));
            OK(weft_commit(r, b, NULL));
        }
        _exit(0);
    }
    CHECK(wait(&status) > 0 && status == 0);
    FAILS(weft_open("a", "ack = 'soon'", &r), INVALID_ARGUMENT, "ack must be");
    OK(weft_open("a", "ack = 'memory'", &r));
    CHECK(get(r, WEFT_NAMES("orders"))->integer == 20);
    OK(weft_close(r));
    OK(weft_open("a", "ack = 'replicated=2'", &r));
    OK(weft_increment(b, WEFT_NAMES("orders"), 1));
    FAILS(weft_commit(r, b, NULL), INVALID_ARGUMENT, "replicated(2)");
}

static weft_shape* order_shape(void) {
    weft_shape* out;
    OK(weft_shape_new(
        "{\"order\": [{\"name\": \"customer\", \"type\": \"string\", \"formerly\": [\"name\"]},"
        "{\"name\": \"price\", \"type\": \"real\", \"default\": 1},"
        "{\"name\": \"lines\", \"type\": {\"list\": \"line\"}}],"
        "\"line\": [{\"name\": \"count\", \"type\": \"counter\"}]}",
        &out));
    return out;
}

static weft_value parts(int32_t kind, const weft_value* items, const weft_value* names,
                        size_t count) {
    weft_value out = {kind, 0, 0, NULL, 0, items, names, count};
    return out;
}

static void records_are_read_written_and_found_by_a_shape(void) {
    weft_shape* shape = order_shape();
    weft_value count = weft_int(2), count_name = weft_text("count");
    weft_value line = parts(WEFT_OBJECT, &count, &count_name, 1);
    weft_value names[] = {weft_text("lines"), weft_text("customer")};
    weft_value items[] = {parts(WEFT_ARRAY, &line, NULL, 1), weft_text("Ada")};
    weft_value order = parts(WEFT_OBJECT, items, names, 2);
    const weft_value *read, *found;
    OK(weft_read(r, N("o:1"), shape, 0, &read));
    CHECK(read == NULL);
    weft_write(b, N("o:1"), shape, NULL, &order, NULL, WEFT_DOCUMENT);
    weft_set(b, N("o:2", "name"), weft_text("Bo"));
    weft_set(b, N("o:3", "price"), weft_text("3,49"));
    OK(weft_commit(r, b, NULL));
    OK(weft_read(r, N("o:1"), shape, 0, &read));
    CHECK(is(weft_field(read, "customer"), "Ada") && weft_field(read, "price")->kind == WEFT_REAL);

    count = weft_int(5);
    weft_increment(b, N("o:1", "lines", "0", "count"), 10);
    weft_write(b, N("o:1"), shape, read, &order, NULL, 0);
    OK(weft_commit(r, b, NULL));
    CHECK(get(r, N("o:1", "lines", "0", "count"))->integer == 15 &&
          is(get(r, N("o:1", "name")), "Ada"));

    FAILS(weft_read(r, N("o:3"), shape, 0, &read), WRONG_TYPE, "'o:3' field 'price'");
    OK(weft_find(r, "o:", shape, "{\"where\": [\"price\", \"<=\", 1], \"order\": [\"-customer\"]}",
                 &found));
    const weft_value* records = weft_field(found, "records");
    CHECK(records->count == 2 && is(&records->names[0], "o:2") &&
          weft_field(found, "is_complete")->integer);
    CHECK(is(weft_field(&weft_field(found, "unreadable")->items[0], "key"), "o:3"));
    OK(weft_find(r, "o:", shape,
                 "{\"where\": {\"search\": [\"AD\", \"customer\"]}, \"count\": true}", &found));
    CHECK(weft_field(found, "count")->integer == 1);
    FAILS(weft_find(r, "o:", shape, "{\"where\": {\"search\": [\"1\", \"price\"]}}", &found),
          INVALID_ARGUMENT, "needs strings");
    uint32_t writers = 0;
    OK(weft_field_writers(r, "o:2", "name", &writers));
    CHECK(writers == WEFT_BY_MEMBER);
    OK(weft_field_writers(r, "o:2", "none", &writers));
    CHECK(writers == 0);
    OK(weft_last_write(r, "o:2", shape, "customer", &found));
    CHECK(weft_field(found, "time")->kind == WEFT_TIME);
    FAILS(weft_last_write(r, "o:1", shape, "lines", &found), WRONG_TYPE, "does not record");

    FAILS(weft_find(r, "o:", shape, "{\"order\": [\"custmer\"]}", &found), INVALID_ARGUMENT,
          "customer");
    FAILS(weft_find(r, "o:", shape, "{\"where\": [\"price\", \"=\", \"1\"]}", &found),
          INVALID_ARGUMENT, "cannot hold");
    count = weft_text("5");
    weft_write(b, N("o:1"), shape, NULL, &order, NULL, 0);
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "member 'lines/0/count'");
    order.count = 0;
    weft_write(b, N("o:1"), shape, NULL, &order, NULL, 0);
    FAILS(weft_commit(r, b, NULL), WRONG_TYPE, "'customer' is missing");
    weft_write(b, N("o:1"), shape, read, read, NULL, WEFT_FOR_UPDATE);
    FAILS(weft_commit(r, b, NULL), INVALID_ARGUMENT, "weft_transact");

    weft_set(b, N("o:4", "price"), weft_int(1));
    OK(weft_commit(r, b, NULL));
    OK(weft_read(r, N("o:4"), shape, 0, &read));
    CHECK(weft_field(read, "customer") == NULL);
    order = parts(WEFT_OBJECT, &items[1], &names[1], 1);
    weft_write(b, N("o:4"), shape, read, &order, NULL, 0);
    OK(weft_commit(r, b, NULL));
    CHECK(is(get(r, N("o:4", "customer")), "Ada"));
}

// Orders texts by their last letter, and fails for an empty one.
static int64_t last_letter(void* calls, const char* name, const char* text, size_t size, char* key,
                           size_t capacity) {
    CHECK(strcmp(name, "rhyme") == 0 && text[size] == 0 && capacity > 0);
    ++*(int*)calls;
    if (size == 0) return -1;
    key[0] = text[size - 1];
    return 1;
}

static void records_are_sorted_by_a_key_and_followed(void) {
    const char* query = "{\"order\": [{\"collated\": \"name\", \"sort_key\": \"rhyme\"}]}";
    weft_shape* shape = NULL;
    weft_queue* queue = NULL;
    const weft_value* found = NULL;
    uint64_t count = 0;
    int calls = 0;
    OK(weft_shape_new("{\"town\": [{\"name\": \"name\", \"type\": \"string\"}]}", &shape));
    weft_set(b, N("t:1", "name"), weft_text("Metz"));
    weft_set(b, N("t:2", "name"), weft_text("Roma"));
    weft_set(b, N("t:3"), weft_int(3));
    OK(weft_commit(r, b, NULL));
    OK(weft_count_keys(r, "t:", &count));
    weft_listing* listing = NULL;
    OK(weft_listing_new(r, NULL, "t:", &listing));
    OK(weft_listing_next(listing, 2, &found));
    CHECK(found->count == 2 && is(&found->items[1], "t:2"));
    weft_free(found);
    OK(weft_listing_next(listing, 2, &found));
    CHECK(found->count == 1 && is(&found->items[0], "t:3"));
    weft_free(found);
    weft_free(listing);
    OK(weft_listing_new(r, N("t:1"), "", &listing));
    OK(weft_listing_next(listing, 2, &found));
    CHECK(found->count == 1 && is(&found->items[0], "name"));
    weft_free(found);
    weft_free(listing);
    CHECK(weft_listing_new(r, N("t:1"), "n", &listing) != WEFT_OK);
    OK(weft_range(r, N("t:1"), 0, 9, &found));
    CHECK(found->count == 1 && is(&found->items[0], "name"));
    weft_free(found);
    FAILS(weft_range(r, N("t:1"), -1, 9, &found), INVALID_ARGUMENT, "only a list");
    OK(weft_find_sorted(r, "t:", shape, query, last_letter, &calls, &found));
    CHECK(count == 3 && calls == 2 && is(&weft_field(found, "records")->names[0], "t:2"));
    FAILS(weft_find(r, "t:", shape, query, &found), INVALID_ARGUMENT, "weft_find_sorted");

    OK(weft_live(r, "t:", shape, query, last_letter, NULL, &calls, &queue));
    OK(weft_next(queue, 0, &found));
    CHECK(weft_field(found, "changes")->count == 2);
    weft_set(b, N("t:4", "name"), weft_text("Lyon"));
    OK(weft_commit(r, b, NULL));
    OK(weft_next(queue, -1, &found));
    const weft_value* change = &weft_field(found, "changes")->items[0];
    CHECK(is(weft_field(change, "what"), "inserted") && weft_field(change, "at")->integer == 1 &&
          is(weft_field(weft_field(change, "record"), "name"), "Lyon"));
    weft_set(b, N("t:4", "name"), weft_text(""));
    OK(weft_commit(r, b, NULL));
    FAILS(weft_next(queue, -1, &found), ABORTED, "'rhyme'");
    weft_free(queue);
}

static void a_wrong_shape_is_refused_with_its_place(void) {
    const char* const wrong[][2] = {
        {"[]", "must be an object"},
        {"{\"a\": [{\"name\": \"x\", \"type\": \"strnig\"}]}", "'a', member 'x'"},
        {"{\"a\": [{\"name\": \"x\", \"type\": {\"list\": \"text\"}}]}", "a list holds records"},
        {"{\"a\": [{\"name\": \"x\", \"type\": \"int\", \"default\": \"1\"}]}", "\"default\""},
        {"{\"a\": [{\"name\": \"x\", \"type\": \"int\"}, {\"name\": \"x\", \"type\": \"int\"}]}",
         "another member"},
    };
    weft_shape* shape;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; ++i)
        FAILS(weft_shape_new(wrong[i][0], &shape), INVALID_ARGUMENT, wrong[i][1]);
}

static void the_log_comes_through_a_queue(void) {
    weft_queue* log;
    weft_replica* other;
    OK(weft_log(&log));
    OK(weft_open("b", "peer = 'unix:nobody.sock' \n stop_wait_s = 0", &other));
    const weft_value* event = next(log);
    CHECK(is(weft_field(event, "level"), "warning") && is(weft_field(event, "directory"), "b"));
    OK(weft_close(other));
}

static void the_queue_of_a_failure_ends_with_a_clean_close(void) {
    weft_queue* failure;
    const weft_value* event;
    OK(weft_when_failed(r, &failure));
    OK(weft_next(failure, 0, &event));
    CHECK(event == NULL);
    OK(weft_close(r));
    FAILS(weft_next(failure, 0, &event), CLOSED, "closed");
}

static void a_device_is_invited_and_hears_of_its_revocation(void) {
    weft_replica *device, *area;
    weft_change* change;
    weft_queue* waits;
    char options[1000];
    OK(weft_close(r));
    OK(weft_open("hub", "name = 'hub' \n listen_devices = 'inproc:door'", &r));
    const weft_value* added = ask("POST", N("devices"), "{\"name\": \"d\", \"write\": [\"a\"]}");
    snprintf(options, sizeof options, "invitation = '%s'", weft_field(added, "invitation")->data);
    OK(weft_open("d", options, &device));
    FAILS(weft_area(device, "other", &area), FORBIDDEN, "may not read");
    OK(weft_area(device, "a", &area));
    weft_increment(b, N("n"), 2);
    OK(weft_commit(area, b, &change));
    OK(weft_wait(change, "replicated=2", -1));
    OK(weft_area(r, "a", &area));
    CHECK(get(area, N("n"))->integer == 2);
    OK(weft_wait_for_peer(device, "hub", "gave_all", -1));
    FAILS(weft_wait_for_peer(device, "hub", "all", 0), INVALID_ARGUMENT, "has_all");
    OK(weft_wait_until_uploaded(device, -1));
    FAILS(weft_wait_until_uploaded(r, 0), TIMED_OUT, "offline");
    OK(weft_pending(r, &added));
    CHECK(weft_field(added, "changes")->integer == 1);
    OK(weft_watch(device, N("pending", "true"), &waits));
    CHECK(weft_field(next(waits), "uploaded")->integer == 1);
    OK(weft_watch(device, N("waiting", "true"), &waits));
    ask("DELETE", N("devices", "d"), "");
    CHECK(is(weft_field(&weft_field(next(waits), "waits")->items[0], "code"), "forbidden"));
    OK(weft_close(device));
}

static void rules_are_stored_for_the_whole_replica(void) {
    const char* toml = "[[rule]]\nresolve = 'min'";
    const weft_value* answer = NULL;
    weft_replica* area = NULL;
    OK(weft_area(r, "a", &area));
    OK(weft_set_rules(r, toml, 1, &answer));
    CHECK(weft_field(answer, "changed")->integer == 0);
    weft_free(answer);
    FAILS(weft_set_rules(r, "[[rule]]\nresolve = 'least'", 0, NULL), INVALID_ARGUMENT, ":2: ");
    OK(weft_set_rules(area, toml, 0, NULL));
    OK(weft_rules(r, &answer));
    CHECK(weft_field(answer, "revision")->integer == 1);
    weft_free(answer);
}

static weft_code lowest(const weft_sibling* all, size_t count, weft_decision* out, void* context) {
    (void)context;
    size_t best = 0;
    for (size_t i = 0; i < count; ++i) {
        if (all[i].value.kind != WEFT_INT) return WEFT_INCOMPATIBLE;
        if (all[i].value.integer < all[best].value.integer) best = i;
    }
    return weft_decide(out, &all[best].value);
}

static weft_code meddles(const weft_sibling* all, size_t count, weft_decision* out, void* kept) {
    const weft_value* read = NULL;
    FAILS(weft_get(r, N("k"), &read), NESTED_TRANSACTION, "a resolver cannot call a replica");
    *(weft_decision**)kept = out;
    return count == 2 ? weft_decide(out, &all[0].value) : weft_fail(out, "too many");
}

static void a_resolver_is_named_in_options_and_checked(void) {
    weft_decision* kept = NULL;
    weft_resolver both[] = {{.name = "lowest", .function = lowest},
                            {.name = "meddles", .function = meddles, .context = (void*)&kept}};
    const char* options = "[[rule]]\nresolve = 'custom(lowest) > custom(meddles)'";
    weft_replica* own = NULL;
    FAILS(weft_open_with_resolvers("b", options, NULL, 0, both, 1, &own), INVALID_ARGUMENT,
          "has no resolver 'meddles'");
    OK(weft_open_with_resolvers("b", options, NULL, 0, both, 2, &own));
    OK(weft_close(own));

    weft_sibling all[] = {
        {.value = weft_int(80)}, {.value = weft_int(5)}, {.value = weft_text("x")}};
    OK(weft_check_resolver(&both[0], all, 2));
    FAILS(weft_check_resolver(&both[0], all, 3), INCOMPATIBLE, "lowest: it returned incompatible");
    FAILS(weft_check_resolver(&both[1], all, 2), INVALID_ARGUMENT, "gives 80 for siblings 1, 2");
    FAILS(weft_check_resolver(&both[1], all, 3), ABORTED, "meddles: too many");
    FAILS(weft_decide(kept, &all[0].value), INVALID_ARGUMENT, "only in the call");
    both[0].member = "claim";
    FAILS(weft_check_resolver(&both[0], all, 2), INVALID_ARGUMENT, "needs a shape");
    both[1].function = NULL;
    FAILS(weft_check_resolver(&both[1], all, 2), INVALID_ARGUMENT, "function is null");
}

static void a_key_is_given_as_bytes(void) {
    const unsigned char key[32] = {0, 1, 2};
    weft_replica* secret;
    OK(weft_open_with_key("b", "cluster = 'shop'", key, sizeof key, &secret));
    weft_set(b, N("k"), weft_int(7));
    OK(weft_commit(secret, b, NULL));
    OK(weft_close(secret));
    FAILS(weft_open("b", NULL, &secret), WRONG_KEY, "no key was given");
    FAILS(weft_open_with_key("c", NULL, NULL, 32, &secret), INVALID_ARGUMENT, "0 bytes");
    FAILS(weft_open_with_key("b", "dir_key = 'file'", key, 32, &secret), INVALID_ARGUMENT,
          "either");
    OK(weft_open_with_key("b", NULL, key, sizeof key, &secret));
    CHECK(get(secret, N("k"))->integer == 7);
    OK(weft_close(secret));
}

static void a_file_is_attached_and_read(void) {
    enum { size = 5 << 20 }; // two parts
    static char content[size], copy[size + 1];
    for (int i = 0; i < size; ++i) content[i] = (char)(i % 251);
    FILE* file = fopen("photo.png", "wb");
    CHECK(fwrite(content, 1, size, file) == size && fclose(file) == 0);
    const weft_value* reference;
    OK(weft_attach(r, N("note", "photo"), "photo.png", NULL, 0, &reference));
    CHECK(strstr(reference->data, ":5242880:image/png") &&
          is(get(r, N("note", "photo")), reference->data));
    OK(weft_read_attachment(r, reference->data, "copy", 0));
    file = fopen("copy", "rb");
    CHECK(fread(copy, 1, sizeof copy, file) == size && fclose(file) == 0 &&
          memcmp(copy, content, size) == 0);

    OK(weft_attach(r, N("later"), "photo.png", "text/plain", WEFT_NO_REFERENCE, NULL));
    FAILS(weft_get(r, N("later"), &reference), NOT_FOUND, "later");
    FAILS(weft_attach(r, N("later", "f"), "photo.png", NULL, WEFT_IN_DOCUMENT, NULL), NOT_FOUND,
          "no document");
    CHECK(weft_attach(r, N("k"), "missing", NULL, 0, NULL) != WEFT_OK &&
          strstr(weft_why(), "missing"));
    CHECK(weft_read_attachment(r, "photo.png", "copy", 0) != WEFT_OK &&
          strstr(weft_why(), "reference"));
}

#define CASE(name) {#name, name}
static const struct {
    const char* name;
    void (*run)(void);
} cases[] = {
    CASE(values_keep_their_kinds),
    CASE(every_type_is_written_and_read),
    CASE(a_transaction_over_areas_is_all_or_nothing),
    CASE(sql_status_and_servers_answer),
    CASE(events_wait_in_their_queues),
    CASE(a_queue_that_nobody_reads_ends),
    CASE(a_stream_of_ones_own_brings_a_conflict),
    CASE(records_are_read_written_and_found_by_a_shape),
    CASE(a_wrong_shape_is_refused_with_its_place),
    CASE(the_log_comes_through_a_queue),
    CASE(the_queue_of_a_failure_ends_with_a_clean_close),
    CASE(a_device_is_invited_and_hears_of_its_revocation),
    CASE(rules_are_stored_for_the_whole_replica),
    CASE(a_resolver_is_named_in_options_and_checked),
    CASE(records_are_sorted_by_a_key_and_followed),
    CASE(a_key_is_given_as_bytes),
    CASE(a_file_is_attached_and_read),
    CASE(misuse_is_an_error_and_sets_no_output),
    CASE(handles_are_freed_in_any_order),
    CASE(a_close_ends_the_calls_of_other_threads),
    CASE(fork_and_exit_leave_the_replica_alone),
    CASE(a_commit_that_has_returned_outlives_its_process),
};

int main(int argc, char** argv) {
    if (argc == 1) {
        for (weft_code code = 0; strcmp(weft_code_name(code), "unknown") != 0; ++code)
            puts(weft_code_name(code));
        return 0;
    }
    const char* budget = getenv("WEFT_CACHE_BYTES"); // so that each case can run on packed keys
    char options[100];
    snprintf(options, sizeof options, "name = 'a' \n cluster = 'c' \n %s%.20s",
             budget != NULL ? "cache_bytes = " : "", budget != NULL ? budget : "");
    OK(weft_open("a", options, &r));
    OK(weft_batch_new(&b));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; ++i) {
        if (strcmp(argv[1], cases[i].name) != 0) continue;
        cases[i].run();
        weft_close(r);
        return 0;
    }
    return 2;
}
