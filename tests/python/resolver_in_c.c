// For resolvers_test.py: prints the claims in a directory, as the resolver "nearest" of C decides them.
#include <stdio.h>
#include <stdlib.h>
#include <weft/weft.h>

static void must(weft_code code) {
    if (code == WEFT_OK) return;
    puts(weft_why());
    exit(1);
}

static double metres(const weft_sibling* one) { return weft_field(&one->value, "metres")->real; }

// A tie gives a bid that nobody wrote.
static weft_code nearest(const weft_sibling* all, size_t count, weft_decision* out, void* context) {
    (void)context;
    size_t best = 0;
    size_t equal = 0;
    for (size_t i = 1; i < count; ++i) best = metres(&all[i]) < metres(&all[best]) ? i : best;
    for (size_t i = 0; i < count; ++i) equal += metres(&all[i]) == metres(&all[best]) ? 1 : 0;
    if (equal == 1) return weft_decide(out, &all[best].value);
    const weft_value names[] = {weft_text("robot"), weft_text("metres")};
    const weft_value items[] = {weft_text("tie"), weft_real(metres(&all[best]))};
    const weft_value tie = {.kind = WEFT_OBJECT, .items = items, .names = names, .count = 2};
    return weft_decide(out, &tie);
}

int main(int count, char** words) {
    if (count != 2) return 2;
    weft_resolver resolver = {.name = "nearest", .function = nearest};
    must(weft_shape_new("{\"bid\": [{\"name\": \"robot\", \"type\": \"string\"},"
                        " {\"name\": \"metres\", \"type\": \"real\"}]}",
                        &resolver.shape));
    weft_replica* opened = NULL;
    const weft_value* keys = NULL;
    must(weft_open_with_resolvers(words[1], NULL, NULL, 0, &resolver, 1, &opened));
    must(weft_free(resolver.shape));
    must(weft_keys(opened, NULL, "task:", &keys));
    for (size_t i = 0; i < keys->count; ++i) {
        const weft_value* claim = NULL;
        must(weft_get(opened, WEFT_NAMES(keys->items[i].data, "claim"), &claim));
        puts(claim->data);
        must(weft_free(claim));
    }
    must(weft_free(keys));
    must(weft_free(opened));
    return 0;
}
