// Trees of records, undo, and the formats and cursors of texts, from C. c_test.py runs it in an empty
// directory.
#include "checks.h"

static weft_replica* r;
static weft_batch* b;
static weft_shape* part;

static void insert(const char* key, const char* name, weft_target to) {
    const weft_value names[] = {weft_text("name")};
    const weft_value items[] = {weft_text(name)};
    const weft_value record = {WEFT_OBJECT, 0, 0, NULL, 0, items, names, 1};
    OK(weft_insert_node(b, "p:", key, part, &record, to));
}

// Whether a part of the tree reads as "body .arm".
static int shows(const char* which, const char* expected) {
    char text[200] = "";
    weft_tree_view* view = NULL;
    const weft_value* rows = NULL;
    OK(weft_tree(r, "p:", &view));
    OK(weft_tree_rows(view, which, NULL, UINT64_MAX, &rows));
    for (size_t at = 0, size = 0; at < rows->count; ++at) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%.*s%s", at > 0 ? " " : "",
                                 (int)weft_field(&rows->items[at], "depth")->integer, ".....",
                                 weft_field(&rows->items[at], "key")->data + 2);
    }
    OK(weft_free(rows));
    OK(weft_free(view));
    return strcmp(text, expected) == 0;
}

static void nodes_are_edited_read_and_followed(void) {
    weft_queue* changes = NULL;
    const weft_value* out = NULL;
    insert("p:body", "Body", weft_at_top());
    insert("p:arm", "Arm", weft_below("p:body"));
    insert("p:head", "Head", weft_before("p:arm"));
    OK(weft_insert_node(b, "p:", "p:hand", NULL, NULL, weft_target_of(WEFT_BELOW, "p:body", 1)));
    OK(weft_commit(r, b, NULL));
    CHECK(shows(NULL, "body .head .hand .arm"));
    OK(weft_watch_tree(r, "p:", part, 0, &changes));
    OK(weft_next(changes, -1, &out));
    CHECK(weft_field(out, "changes")->count == 4);
    CHECK(is(weft_field(weft_field(weft_field(out, "changes")->items, "record"), "name"), "Body"));
    OK(weft_free(out));

    OK(weft_move_node(b, "p:", "p:hand", weft_after("p:body")));
    OK(weft_commit(r, b, NULL));
    OK(weft_next(changes, -1, &out));
    const weft_value* move = weft_field(out, "changes")->items;
    CHECK(is(weft_field(move, "what"), "moved") && is(weft_field(move, "from_parent"), "p:body") &&
          is(weft_field(move, "parent"), "") && weft_field(move, "at")->integer == 1);
    OK(weft_free(out));
    OK(weft_free(changes));

    weft_tree_view* view = NULL;
    OK(weft_tree(r, "p:", &view));
    OK(weft_tree_node(view, "p:arm", part, &out));
    CHECK(is(weft_field(out, "parent"), "p:body") && weft_field(out, "index")->integer == 1 &&
          is(weft_field(out, "part"), "top") &&
          is(weft_field(weft_field(out, "record"), "name"), "Arm"));
    OK(weft_free(out));
    CHECK(weft_tree_node(view, "p:none", NULL, &out) == WEFT_OK && out == NULL);
    FAILS(weft_tree_rows(view, "bin", NULL, 1, &out), INVALID_ARGUMENT, "top, trash or orphans");
    OK(weft_free(view));

    uint64_t purged = 0;
    OK(weft_remove_node(b, "p:", "p:body"));
    OK(weft_restore_node(b, "p:", "p:arm"));
    OK(weft_commit(r, b, NULL));
    CHECK(shows("trash", "body .head") && shows("top", "hand arm"));
    CHECK(weft_purge(r, "p:", NULL, &purged) == WEFT_OK && purged == 2);
    OK(weft_move_node(b, "p:", "p:arm", weft_below("p:arm")));
    FAILS(weft_commit(r, b, NULL), INVALID_ARGUMENT, "its own parent");
    FAILS(weft_move_node(b, "p:", "p:arm", weft_before(NULL)), INVALID_ARGUMENT,
          "the sibling is null");
    FAILS(weft_commit(r, b, NULL), INVALID_ARGUMENT, "the sibling is null");
}

static weft_code attach_hand(weft_replica* in, void* stack) {
    OK(weft_move_node(b, "p:", "p:hand", weft_below("p:arm")));
    OK(weft_commit(in, b, NULL));
    CHECK(shows(NULL, "arm .hand"));
    FAILS(weft_undo(stack, 0, NULL, NULL), NESTED_TRANSACTION, "inside a transaction");
    return WEFT_OK;
}

static weft_code free_the_stack_and_give_up(weft_replica* in, void* stack) {
    (void)in;
    OK(weft_free(stack));
    return 77;
}

static void steps_are_undone(void) {
    weft_undo_stack* edits = NULL;
    weft_change* change = NULL;
    const weft_value* out = NULL;
    OK(weft_undo_stack_new(r, 0, 0, &edits));
    OK(weft_begin_group(edits, "Attach"));
    OK(weft_transact_step(edits, "Move", attach_hand, edits, NULL));
    OK(weft_set(b, N("p:arm", "name"), weft_text("Wing")));
    OK(weft_commit_step(edits, "Rename", b, NULL));
    OK(weft_end_group(edits));
    FAILS(weft_end_group(edits), INVALID_ARGUMENT, "no group is open");

    OK(weft_set(b, N("p:arm", "name"), weft_text("Fin")));
    OK(weft_commit(r, b, NULL));
    FAILS(weft_undo(edits, WEFT_WHOLE, NULL, NULL), OUTDATED, "as a whole");
    OK(weft_undo(edits, 0, &out, &change));
    CHECK(is(weft_field(out, "label"), "Attach") && shows(NULL, "hand arm"));
    CHECK(is(weft_field(weft_field(out, "kept")->items, "why"), "changed"));
    OK(weft_wait(change, "disk", -1));
    OK(weft_free(change));
    OK(weft_free(out));
    OK(weft_undo_labels(edits, &out));
    CHECK(weft_field(out, "undo")->kind == WEFT_NULL && is(weft_field(out, "redo"), "Attach"));
    OK(weft_free(out));
    OK(weft_redo(edits, 0, NULL, NULL));
    CHECK(shows(NULL, "arm .hand"));
    OK(weft_undo_clear(edits));
    CHECK(weft_transact_step(edits, "End", free_the_stack_and_give_up, edits, NULL) == 77);
    FAILS(weft_undo(edits, 0, NULL, NULL), INVALID_ARGUMENT, "was freed");
}

static void a_format_and_a_cursor_outlive_an_undone_deletion(void) {
    weft_undo_stack* edits = NULL;
    const weft_value* anchor = NULL;
    const weft_value* parts = NULL;
    uint64_t at = 0;
    OK(weft_undo_stack_new(r, 0, 0, &edits));
    OK(weft_edit(b, N("note"), 0, 0, weft_text("one two three")));
    OK(weft_format(b, N("note"), 0, 3, "bold", weft_bool(1)));
    OK(weft_commit(r, b, NULL));
    OK(weft_anchor(r, N("note"), 6, 1, &anchor));
    OK(weft_edit(b, N("note"), 4, 4, weft_text("")));
    OK(weft_commit_step(edits, "Cut", b, NULL));
    CHECK(weft_index(r, N("note"), anchor->data, &at) == WEFT_OK && at == 4);
    OK(weft_undo(edits, 0, NULL, NULL));
    CHECK(weft_undo_index(edits, N("note"), anchor->data, &at) == WEFT_OK && at == 6);
    OK(weft_parts(r, N("note"), &parts));
    CHECK(parts->count == 2 && is(weft_field(parts->items, "text"), "one"));
    OK(weft_free(parts));
    OK(weft_free(anchor));

    OK(weft_close(r));
    FAILS(weft_undo(edits, 0, NULL, NULL), CLOSED, "closed");
    OK(weft_free(edits));
}

int main(void) {
    OK(weft_open("a", "name = 'a'", &r));
    OK(weft_batch_new(&b));
    OK(weft_shape_new("{\"part\": [{\"name\": \"name\", \"type\": \"string\"}]}", &part));
    weft_kept_tree* kept = NULL;
    OK(weft_keep_tree(r, "p:", &kept));
    nodes_are_edited_read_and_followed();
    steps_are_undone();
    a_format_and_a_cursor_outlive_an_undone_deletion();
    OK(weft_free(kept));
    puts("done");
    return 0;
}
