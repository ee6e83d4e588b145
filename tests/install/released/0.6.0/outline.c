// A program of 0.6.0: an outline with undo, and a stored rule with a resolver. Its data is in the current directory.
#include <stdio.h>
#include <stdlib.h>
#include <weft/weft.h>

static void must(weft_code code) {
    if (code == WEFT_OK) return;
    fprintf(stderr, "%s: %s\n", weft_code_name(code), weft_why());
    exit(1);
}

static weft_code longest(const weft_sibling* siblings, size_t count, weft_decision* decision, void* context) {
    const weft_value* best = &siblings[0].value;
    (void)context;
    for (size_t i = 1; i < count; ++i) {
        if (siblings[i].value.size > best->size) best = &siblings[i].value;
    }
    return weft_decide(decision, best);
}

int main(void) {
    const weft_resolver resolver = {"longest", NULL, NULL, longest, NULL};
    weft_replica *ann, *bob;
    weft_batch* writes;
    weft_kept_tree* kept;
    weft_undo_stack* edits;
    weft_tree_view* view;
    const weft_value *report, *rows, *rules, *title;
    uint64_t notes;
    must(weft_batch_new(&writes));
    must(weft_open_with_resolvers("bob", "name = 'bob'", NULL, 0, &resolver, 1, &bob));
    weft_set(writes, WEFT_NAMES("title"), weft_text("Whole milk"));
    must(weft_commit(bob, writes, NULL));
    weft_free(bob);

    must(weft_open_with_resolvers("ann", "name = 'ann'\nlisten = 'inproc:ann'", NULL, 0, &resolver, 1, &ann));
    must(weft_set_rules(ann, "[[rule]]\nkey = 'title'\nresolve = 'custom(longest)'", 0, NULL));
    must(weft_keep_tree(ann, "note:", &kept));
    weft_set(writes, WEFT_NAMES("title"), weft_text("Milk"));
    weft_insert_node(writes, "note:", "note:plan", NULL, NULL, weft_at_top());
    weft_insert_node(writes, "note:", "note:milk", NULL, NULL, weft_below("note:plan"));
    must(weft_commit(ann, writes, NULL));

    must(weft_undo_stack_new(ann, 0, 0, &edits));
    weft_move_node(writes, "note:", "note:milk", weft_before("note:plan"));
    must(weft_commit_step(edits, "Detach", writes, NULL));
    must(weft_undo(edits, WEFT_WHOLE, &report, NULL));

    must(weft_open_with_resolvers("bob", "name = 'bob'\npeer = 'inproc:ann'", NULL, 0, &resolver, 1, &bob));
    must(weft_wait_for_peer(bob, "ann", "gave_all", 60000));
    must(weft_tree(bob, "note:", &view));
    must(weft_tree_rows(view, "top", NULL, UINT64_MAX, &rows));
    for (size_t at = 0; at < rows->count; ++at) {
        const weft_value* row = &rows->items[at];
        printf("%*s%s\n", 2 * (int)weft_field(row, "depth")->integer, "", weft_field(row, "key")->data);
    }
    must(weft_count_keys(bob, "note:", &notes));
    must(weft_rules(bob, &rules));
    must(weft_get(bob, WEFT_NAMES("title"), &title));
    printf("undone: %s\n", weft_field(report, "label")->data);
    printf("%d notes, revision %d, the longest is %s\n", (int)notes, (int)weft_field(rules, "revision")->integer,
           title->data);

    const void* all[] = {report, rows, rules, title, view, edits, kept, writes, bob, ann};
    for (size_t i = 0; i < sizeof all / sizeof *all; ++i) weft_free(all[i]);
    return 0;
}
