// weft for C99, and for every language that can call C. Link -lweft_c. The manual: docs/c.md.
//
//   errors   a function returns WEFT_OK or an error's number. After an error no output is set
//   memory   arguments are borrowed for the call. Each output is yours: give it to weft_free
//   threads  every call may come from any thread. weft's threads call only your resolvers
//   misuse   a handle that is null, freed or of another kind is WEFT_INVALID_ARGUMENT
//   ABI      libweft_c.so.1 only gains functions and numbers. Those here, and weft_value, never change
#ifndef WEFT_WEFT_H
#define WEFT_WEFT_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

// ---- errors

typedef int32_t weft_code;
enum {
    WEFT_OK = 0,
    WEFT_INVALID_ARGUMENT = 1,   // an argument or a handle is not valid
    WEFT_OVER_LIMIT = 2,         // a limit would be crossed
    WEFT_WRONG_TYPE = 3,         // the object or value there has another type
    WEFT_NOT_FOUND = 4,          // no such object, field, peer or file
    WEFT_OUTDATED = 5,           // what a caller decided on has changed since it was read
    WEFT_BOUND_EXCEEDED = 6,     // beyond the rights of a bounded counter, or a rule's bound
    WEFT_NESTED_TRANSACTION = 7, // this call is not allowed inside weft_transact or a resolver
    WEFT_ABORTED = 8,            // the transaction's function asked to roll back
    WEFT_CLOSED = 9,             // the replica, link or file is closed
    WEFT_OVER_BUDGET = 10,       // the state or memory budget is full
    WEFT_TIMED_OUT = 11,         // unknown, not rolled back
    WEFT_BAD_FRAME = 12,         // length or checksum of a frame
    WEFT_BAD_MESSAGE = 13,       // a frame that is not a protocol message
    WEFT_BAD_RUN = 14,           // a run whose bytes do not decode
    WEFT_DOT_REUSED = 15,        // one origin, one counter, two contents
    WEFT_DUPLICATE_REPLICA = 16, // two live replicas with one id
    WEFT_WRONG_CLUSTER = 17,     // the peer belongs to another cluster
    WEFT_INCOMPATIBLE = 18,      // no common protocol version, codec or format
    WEFT_CLOCK_AHEAD = 19,       // a peer's clock is too far from ours
    WEFT_UNREACHABLE = 20,       // nobody answers at that address
    WEFT_LINK_LOST = 21,         // the link broke or fell silent
    WEFT_IO_FAILED = 22,         // the operating system refused
    WEFT_DISK_FULL = 23,         // no space left
    WEFT_LOG_DAMAGED = 24,       // a log record before the durable mark is unreadable
    WEFT_LOCKED = 25,            // another process holds the directory
    WEFT_STALE_TOKEN = 26,       // the fencing token is of an earlier primary
    WEFT_READ_ONLY = 27,         // this replica takes no local writes
    WEFT_UNAUTHENTICATED = 28,   // no known access token
    WEFT_FORBIDDEN = 29,         // the access token is known, but does not allow this request
    WEFT_NOT_HELD = 30,          // this member does not hold that area
    WEFT_NOT_HERE_YET = 31,      // this member holds the area, and its state has not come yet
    WEFT_WRONG_KEY = 32,         // a directory's key is missing or wrong, or the directory has none
};
// The text of this thread's last error: what, where and why. It is valid until the thread's next error.
const char* weft_why(void);
// Such as "not_found".
const char* weft_code_name(weft_code code);
// Of the library, such as "0.4.0".
const char* weft_version(void);

// Frees any handle, or a value that weft gave, in any order. Null is allowed.
weft_code weft_free(const void* what);

// For interpreters, which give up their lock there: this thread calls `function` before a commit or a read
// waits for the disk or for a peer. It must not call weft. Null ends that.
weft_code weft_before_wait(void (*function)(void));

// ---- values

enum {
    WEFT_NULL = 0,
    WEFT_BOOL = 1,    // `integer` is 0 or 1
    WEFT_INT = 2,     // `integer`
    WEFT_REAL = 3,    // `real`
    WEFT_TEXT = 4,    // `data` and `size`: UTF-8
    WEFT_BYTES = 5,   // `data` and `size`
    WEFT_TIME = 6,    // `integer`: Unix milliseconds
    WEFT_UINT = 7,    // (uint64_t)`integer`, above INT64_MAX
    WEFT_JSON = 8,    // `data` and `size`: an array or object that is stored as one value
    WEFT_ARRAY = 9,   // `items` and `count`; only in what weft gives, and in records
    WEFT_OBJECT = 10, // the same, and `names` has a text for each item
};
// In what weft gives, `data` is never null and ends with a 0. All parts live until the whole is freed.
typedef struct weft_value {
    int32_t kind;
    int64_t integer;
    double real;
    const char* data;
    size_t size;
    const struct weft_value* items;
    const struct weft_value* names;
    size_t count;
} weft_value;

static inline weft_value weft_value_of(int32_t kind, int64_t integer, double real, const void* data,
                                       size_t size) {
    weft_value out = {kind, integer, real, (const char*)data, size, NULL, NULL, 0};
    return out;
}
static inline weft_value weft_null(void) { return weft_value_of(WEFT_NULL, 0, 0, NULL, 0); }
static inline weft_value weft_bool(int truth) {
    return weft_value_of(WEFT_BOOL, truth != 0, 0, NULL, 0);
}
static inline weft_value weft_int(int64_t number) {
    return weft_value_of(WEFT_INT, number, 0, NULL, 0);
}
static inline weft_value weft_real(double number) {
    return weft_value_of(WEFT_REAL, 0, number, NULL, 0);
}
static inline weft_value weft_bytes(const void* data, size_t size) {
    return weft_value_of(WEFT_BYTES, 0, 0, data, size);
}
// A null pointer gives a value that is refused.
static inline weft_value weft_text(const char* text) {
    return weft_value_of(WEFT_TEXT, 0, 0, text, text ? strlen(text) : 1);
}
// The item of that name. Null if there is none, or if `object` is null or no object.
const weft_value* weft_field(const weft_value* object, const char* name);

// Texts, with a null pointer behind the last. Null is the empty list.
typedef const char* const* weft_names;
#define WEFT_NAMES(...) ((const char* const[]){__VA_ARGS__, NULL})

// ---- replicas

typedef struct weft_replica weft_replica; // a replica, or one of its areas

// Opens or makes the replica in a directory. `options` is TOML, as in a node's configuration file.
weft_code weft_open(const char* directory, const char* options, weft_replica** out);
// The same for an encrypted directory whose key is in no file. `key` is the key's 32 bytes, or the text of a
// key file. A key file is given to weft_open, as the option `dir_key`.
weft_code weft_open_with_key(const char* directory, const char* options, const void* key,
                             size_t key_size, weft_replica** out);
// An area of the same replica; "" is the common one.
weft_code weft_area(weft_replica* of, const char* name, weft_replica** out);
// Stops the whole replica cleanly. Its handles then answer WEFT_CLOSED, and must still be freed. Freeing the
// last handle of the replica and its areas closes it, too.
weft_code weft_close(weft_replica* replica);
// Opens the control socket for the commands of `weft`, and the servers that `options` names, until the
// replica closes. `out` gets their addresses: "control", "http", "probe" and "redis". Both may be null.
weft_code weft_serve(weft_replica* replica, const char* options, const weft_value** out);
// Links over a byte stream of your own. weft duplicates the descriptors, which may be the same: close yours.
// One end gives the `name` of a peer "own:NAME" of its options, and the other end null.
weft_code weft_link(weft_replica* replica, const char* name, int to_read, int to_write);
// As weft_link with null, where the other end has the peer "tls+own:NAME". Both need the cluster's secret or
// certificates.
weft_code weft_accept_tls(weft_replica* replica, int to_read, int to_write);

// ---- writes

// Writes that become one change. A batch holds no lock. If a write is refused, the commit fails as a whole:
// so it is enough to check the commit. A path is a key, then fields.
typedef struct weft_batch weft_batch;
typedef struct weft_change weft_change;

weft_code weft_batch_new(weft_batch** out);
// The following writes, up to the commit, go to that area.
weft_code weft_batch_area(weft_batch* batch, const char* name);
// Where nothing is, the next write makes an object of that type, such as "remove_wins_set". Before
// weft_retain, "map" or "set" refuses the other of the two.
weft_code weft_batch_type(weft_batch* batch, const char* type);
// Writes a register without reading, as a typed handle of C++ does: the fastest write. Use it where the path
// holds only maps and a register. An object of another type would be hidden behind it, as a conflict.
weft_code weft_set_register(weft_batch* batch, weft_names path, weft_value content);
// These write to the object that is there, or fail with WEFT_WRONG_TYPE. Where none is, they make a register,
// a counter, a set and a text. In a list of maps, a JSON object is written as a map (docs/structs.md).
weft_code weft_set(weft_batch* batch, weft_names path, weft_value content);
weft_code weft_increment(weft_batch* batch, weft_names path, int64_t by);
weft_code weft_add(weft_batch* batch, weft_names path, weft_value element);
// Erases `count` code points from `at` on, and inserts `text` there. To append, `at` is UINT64_MAX.
weft_code weft_edit(weft_batch* batch, weft_names path, uint64_t at, uint64_t count,
                    weft_value text);
// Gives `count` code points of a text the attribute `name`. weft_null() takes it away.
weft_code weft_format(weft_batch* batch, weft_names path, uint64_t at, uint64_t count,
                      const char* name, weft_value content);
// Inserts an element into a list. UINT64_MAX is the end.
weft_code weft_insert(weft_batch* batch, weft_names path, uint64_t at, weft_value element);
// Removes an element of a set, if it is there.
weft_code weft_remove(weft_batch* batch, weft_names path, weft_value element);
// Removes all fields of a map, or all elements of a set, except these. A node of a tree keeps its place.
weft_code weft_retain(weft_batch* batch, weft_names path, const weft_value* kept, size_t count);
// Removes an object. The commit is WEFT_NOT_FOUND if it is not there.
weft_code weft_delete(weft_batch* batch, weft_names path);
// An operation of POST /v1/ops without "area", or an array of them: every type, expiry and conditions.
weft_code weft_ops(weft_batch* batch, const char* json);
// Applies all writes or none, and empties the batch either way. `out` may be null. With no change, it gets
// this member's last change in the area.
weft_code weft_commit(weft_replica* replica, weft_batch* batch, weft_change** out);

// Runs `body` on this thread, under the locks of `replica` and of the other `areas`. There, reads of a path
// see one state, and weft_commit (with a null `out`) adds to one change. No other call on a replica, change
// or queue is allowed. A failed commit, or a result other than WEFT_OK, rolls all back and is returned.
weft_code weft_transact(weft_replica* replica, weft_names areas,
                        weft_code (*body)(weft_replica* replica, void* context), void* context,
                        weft_change** out);

// Waits until the change is acknowledged: "memory", "disk", "replicated=K" or "majority". A negative time has
// no limit, here and below. After WEFT_TIMED_OUT the change is still made.
weft_code weft_wait(weft_change* change, const char* ack, int64_t timeout_ms);
// Whether all work is uploaded, in all areas and with all attachments: the object of GET /v1/pending.
weft_code weft_pending(weft_replica* replica, const weft_value** out);
// Waits until its field "uploaded" is true.
weft_code weft_wait_until_uploaded(weft_replica* replica, int64_t timeout_ms);
// Waits until a peer, given by name or URL, has all that is here ("has_all"), or has given all that it has
// ("gave_all"). At an area it covers only that area.
weft_code weft_wait_for_peer(weft_replica* replica, const char* peer, const char* until,
                             int64_t timeout_ms);

// ---- reads

// An object of any type. Sets, lists and multi-value registers are arrays; maps and sorted sets are objects.
// The `data` of each of these names its type.
weft_code weft_get(weft_replica* replica, weft_names path, const weft_value** out);
// The same, but sets, lists and maps come without their items. Where nothing is, it gives WEFT_OK and null.
weft_code weft_peek(weft_replica* replica, weft_names path, const weft_value** out);
// An array of the fields of a map that begin with `prefix`, in order. For the empty path, of the keys.
weft_code weft_keys(weft_replica* replica, weft_names path, const char* prefix,
                    const weft_value** out);
// An array of the elements of a list or set, the fields of a map, or the keys, from position `first` up to
// `end`. Only a list finds a position at once, and counts negative ones from its end.
weft_code weft_range(weft_replica* replica, weft_names path, int64_t first, int64_t end,
                     const weft_value** out);
// The same items as they are now, to be taken in parts; of keys, those that begin with `prefix`. Not inside a
// transaction. Free it soon: writers copy what they change while it lives.
typedef struct weft_listing weft_listing;
weft_code weft_listing_new(weft_replica* replica, weft_names path, const char* prefix,
                           weft_listing** out);
// An array of the next `count` items. It has fewer at the end. A map or set walks to its place each time, so
// let `count` grow.
weft_code weft_listing_next(weft_listing* listing, uint64_t count, const weft_value** out);
// Counts the keys, fields, elements or code points. An object that is not there has none.
weft_code weft_count(weft_replica* replica, weft_names path, uint64_t* out);
// Counts the keys that begin with `prefix`. It reads few of the records that lie on disk.
weft_code weft_count_keys(weft_replica* replica, const char* prefix, uint64_t* out);
// A text with its formatting: an array of objects, each with "attributes", and with "text" or "embedded".
weft_code weft_parts(weft_replica* replica, weft_names path, const weft_value** out);
// An anchor for a position of a text or list: a place that stays right while others edit, as a WEFT_TEXT. It
// sticks to what is in front of the position, or with `behind` 0 to what follows.
weft_code weft_anchor(weft_replica* replica, weft_names path, uint64_t at, int behind,
                      const weft_value** out);
// The position that an anchor has now. The anchor may come from another replica.
weft_code weft_index(weft_replica* replica, weft_names path, const char* anchor, uint64_t* out);
// Whether a set has that element: 1 or 0.
weft_code weft_contains(weft_replica* replica, weft_names path, weft_value element, int* out);
// Gives an object with the arrays "columns", "rows" and "notes". Each ? takes one of `parameters`.
weft_code weft_sql(weft_replica* replica, const char* query, const weft_value* parameters,
                   size_t count, const weft_value** out);
// The conflict rules in force: the object of GET /v1/rules.
weft_code weft_rules(weft_replica* replica, const weft_value** out);
// Stores conflict rules for the whole cluster. `toml` has [[rule]] tables. With `dry_run` nothing is stored,
// and the answer says which values would read differently. `out` may be null; it gets the answer of
// POST /v1/rules.
weft_code weft_set_rules(weft_replica* replica, const char* toml, int dry_run,
                         const weft_value** out);
// Any request of the HTTP API, without a server: status, keys, conflicts, presence, members, backups.
// `path` is what follows /v1/, and `parameters` has names and values in turn; nothing is escaped. `out` may
// be null. It gets the parsed answer, whose `data` is the JSON text.
weft_code weft_ask(weft_replica* replica, const char* method, weft_names path,
                   weft_names parameters, weft_value body, const weft_value** out);

// ---- attachments

// Flags of weft_attach. With the first, the area lists the file for the path's key, and the caller writes the
// reference. With the second, the key must be a document that is there.
enum { WEFT_NO_REFERENCE = 1, WEFT_IN_DOCUMENT = 2 };
// Stores a file of up to 4 GiB, writes its reference at `path`, and waits until both are on this disk. A null
// `media_type` is chosen by the file's extension. `out` may be null. It gets the reference, a text.
weft_code weft_attach(weft_replica* replica, weft_names path, const char* file,
                      const char* media_type, uint32_t flags, const weft_value** out);
// Writes an attachment into a file, which appears only when it is whole. It waits for bytes that are not here
// yet, until none has come for `timeout_ms`.
weft_code weft_read_attachment(weft_replica* replica, const char* reference, const char* file,
                               int64_t timeout_ms);

// ---- records

// A shape describes a record, as weft::fields does a struct of C++: its members with their types, defaults,
// keys and former names. A record is a WEFT_OBJECT; its sets and lists are arrays. docs/c.md has the JSON of
// shapes and queries.
typedef struct weft_shape weft_shape;
enum {
    WEFT_FOR_UPDATE = 1, // the record is read, and then written, in one weft_transact
    WEFT_DOCUMENT = 2,   // a new record is a document, whose removal wins over concurrent edits
    // Inside weft_transact, a commit first checks the records with this flag that begin its batch. If one is
    // gone, is empty or would replace another type, the commit writes nothing, and the transaction can go on.
    WEFT_CHECK_FIRST = 4,
    WEFT_CREATE = 8, // if the record is not there, `as_read` has its defaults, and it is created
};

// A shape serves any replica, also after fork.
weft_code weft_shape_new(const char* json, weft_shape** out);
// Reads the map at a path. Where nothing is, it gives WEFT_OK and null. A member that has neither a field nor
// a default is left out. With WEFT_FOR_UPDATE a new member reads its own records before its first state.
weft_code weft_read(weft_replica* replica, weft_names path, weft_shape* shape, uint32_t flags,
                    const weft_value** out);
// Writes what differs between `as_read` and `edited`; if `as_read` is null, what differs from the stored
// record. The members in `named` are compared with what is stored, and settle their conflicts. The commit is
// WEFT_OUTDATED if an edited member has changed since it was read, and a conflict rule governs it.
// A row without a key may have an entry whose name is null, with an integer other than 0. The same integer
// in `as_read` and `edited` says that it is the same row, whatever has changed in it.
weft_code weft_write(weft_batch* batch, weft_names path, weft_shape* shape,
                     const weft_value* as_read, const weft_value* edited, weft_names named,
                     uint32_t flags);
// Finds the records whose keys begin with `prefix`; `query` may be null. Gives an object with "records", by
// key and in order; "unreadable", those that are left out; and "is_complete", false before the first state.
// A query with "start_after" also gets "cursor" and "has_more". One with "count" gets that, and no records.
weft_code weft_find(weft_replica* replica, const char* prefix, weft_shape* shape, const char* query,
                    const weft_value** out);
// Makes the sort key of a text for the order with that `name`, as strxfrm does: it writes at most `capacity`
// bytes, and gives the size of the whole key. If that is not less than `capacity`, it is called again with
// more room. A negative result fails the query with WEFT_ABORTED. `text` ends with a zero behind its `size`.
typedef int64_t (*weft_sort_key)(void* context, const char* name, const char* text, size_t size,
                                 char* key, size_t capacity);
// As weft_find, for a query with orders such as {"collated": "name", "sort_key": "swedish"}.
weft_code weft_find_sorted(weft_replica* replica, const char* prefix, weft_shape* shape,
                           const char* query, weft_sort_key key_of, void* context,
                           const weft_value** out);
// Gives an object with the "member" or device that wrote the value of a record's member, and the "time"; or
// null if it has no field. WEFT_WRONG_TYPE for counters, texts, sets, lists and maps, which do not record it.
weft_code weft_last_write(weft_replica* replica, const char* key, weft_shape* shape,
                          const char* member, const weft_value** out);
enum { WEFT_BY_MEMBER = 1, WEFT_BY_DEVICE = 2 };
// Says by these flags who has a part in what a record's field holds; 0 if it is not there. `field` is as in
// "unreadable". It also works inside weft_transact.
weft_code weft_field_writers(weft_replica* replica, const char* key, const char* field,
                             uint32_t* out);

// ---- trees of records

// The documents whose keys begin with a prefix, as a tree whose nodes can move: docs/trees.md. Keys are whole
// keys, and the empty key stands for the top.
typedef struct weft_tree_view weft_tree_view;
enum { WEFT_BELOW = 0, WEFT_BEFORE = 1, WEFT_AFTER = 2 };
// Where a node goes. With WEFT_BELOW, `index` is its index afterwards; UINT64_MAX is the end.
typedef struct weft_target {
    int32_t kind;
    const char* key;
    uint64_t index;
} weft_target;

static inline weft_target weft_target_of(int32_t kind, const char* key, uint64_t index) {
    weft_target out = {kind, key, index};
    return out;
}
static inline weft_target weft_at_top(void) { return weft_target_of(WEFT_BELOW, "", UINT64_MAX); }
static inline weft_target weft_below(const char* parent) {
    return weft_target_of(WEFT_BELOW, parent, UINT64_MAX);
}
static inline weft_target weft_before(const char* node) {
    return weft_target_of(WEFT_BEFORE, node, 0);
}
static inline weft_target weft_after(const char* node) {
    return weft_target_of(WEFT_AFTER, node, 0);
}

// Creates a node with a record, or with null for both `shape` and `record` an empty one. The commit is
// WEFT_INVALID_ARGUMENT if the key exists, and WEFT_NOT_FOUND if the target is missing or in the trash.
weft_code weft_insert_node(weft_batch* batch, const char* prefix, const char* key,
                           weft_shape* shape, const weft_value* record, weft_target to);
// Moves a node with its subtree. The commit is WEFT_INVALID_ARGUMENT if the target lies in that subtree.
weft_code weft_move_node(weft_batch* batch, const char* prefix, const char* key, weft_target to);
// Moves a node to the trash, with its subtree.
weft_code weft_remove_node(weft_batch* batch, const char* prefix, const char* key);
// Moves a removed node back to where it was. It goes to the top if that place is gone, as does an orphan.
weft_code weft_restore_node(weft_batch* batch, const char* prefix, const char* key);
// Deletes a node of the trash and its subtree for good; with a null `key`, all of the trash. `out` may be
// null. It gets their number.
weft_code weft_purge(weft_replica* replica, const char* prefix, const char* key, uint64_t* out);

// Reads the places of all nodes, and keeps them current until `out` is freed. Otherwise they are read again
// after 30 s without use. Keep each tree that you edit through an undo stack: the undo of a plain write sees
// only the children in kept trees.
typedef struct weft_kept_tree weft_kept_tree;
weft_code weft_keep_tree(weft_replica* replica, const char* prefix, weft_kept_tree** out);
// The tree as it is now; inside weft_transact, with its writes. A view keeps that state in memory.
weft_code weft_tree(weft_replica* replica, const char* prefix, weft_tree_view** out);
// An array of objects with "key" and "depth", each node in front of its descendants, down to so many `levels`
// (UINT64_MAX: all). They are the nodes below `below`, or with null those of a `part`: "top", "trash" or
// "orphans". A null `part` is the top.
weft_code weft_tree_rows(weft_tree_view* view, const char* part, const char* below, uint64_t levels,
                         const weft_value** out);
// An object with a node's "parent", "index", "part" and the number of its "children"; null if there is no
// such node. With a shape it also has the "record", or says why that is "unreadable". The empty key gives the
// top's "children", the tree's "size", and the keys of the nodes that have "yielded" in a cycle.
weft_code weft_tree_node(weft_tree_view* view, const char* key, weft_shape* shape,
                         const weft_value** out);

// ---- undo

// Undo and redo for the changes that are made through it, in one area: docs/history.md. Its steps live in
// memory. Threads take turns, and no call on a stack is allowed inside a transaction.
typedef struct weft_undo_stack weft_undo_stack;
enum {
    WEFT_WHOLE = 1
}; // if any part of the step would stay, fail with WEFT_OUTDATED, and write nothing

// Beyond either limit the oldest steps drop out; 0 gives 1,000 steps and 64 MiB. The stack works for as long
// as the handle `replica` is not freed.
weft_code weft_undo_stack_new(weft_replica* replica, uint64_t steps_max, uint64_t bytes_max,
                              weft_undo_stack** out);
// As weft_commit and weft_transact, and the change becomes a step with that label.
weft_code weft_commit_step(weft_undo_stack* stack, const char* label, weft_batch* batch,
                           weft_change** out);
weft_code weft_transact_step(weft_undo_stack* stack, const char* label,
                             weft_code (*body)(weft_replica* replica, void* context), void* context,
                             weft_change** out);
// The steps between these two calls become one. A group inside another one belongs to the outer one.
weft_code weft_begin_group(weft_undo_stack* stack, const char* label);
weft_code weft_end_group(weft_undo_stack* stack);
// Takes back the newest step, or the newest undo. Both outputs may be null. `report` gets an object with the
// "label", which is null if there was no step; "missing_attachments"; and the parts that were "kept" because
// of others, each with "path", "why" and a "text" for people.
weft_code weft_undo(weft_undo_stack* stack, uint32_t flags, const weft_value** report,
                    weft_change** out);
weft_code weft_redo(weft_undo_stack* stack, uint32_t flags, const weft_value** report,
                    weft_change** out);
// An object with the labels of the next "undo" and "redo", each null if there is none.
weft_code weft_undo_labels(weft_undo_stack* stack, const weft_value** out);
// Forgets all steps.
weft_code weft_undo_clear(weft_undo_stack* stack);
// As weft_index. An anchor in deleted text is found again once this stack has restored that text.
weft_code weft_undo_index(weft_undo_stack* stack, weft_names path, const char* anchor,
                          uint64_t* out);

// ---- resolvers

// One of several concurrent writes.
typedef struct weft_sibling {
    weft_value value;
    const char* member; // who wrote it
    const char* region;
    uint64_t stamp; // a later write has a greater one; `stamp >> 16` is in Unix milliseconds
} weft_sibling;
typedef struct weft_decision weft_decision;

// A function that decides conflicts. Rules name it as "custom(NAME)": docs/resolvers.md.
typedef struct weft_resolver {
    const char* name;
    // The type of the values: that of this `member` of the shape. Without a member, the shape's first record,
    // stored as one value. Without a shape, any single value. Only an optional type gets removes, as
    // WEFT_NULL.
    weft_shape* shape;
    const char* member;
    // Gets the siblings in no meaningful order, and calls weft_decide; if it does not, it defers. After an
    // error the conflict waits, and after WEFT_INCOMPATIBLE it cannot be overwritten here either. The
    // function must be pure. It runs on any thread, also on several at once, and often under the replica's
    // lock. So calls on a replica, change or queue fail there with WEFT_NESTED_TRANSACTION.
    weft_code (*function)(const weft_sibling* siblings, size_t count, weft_decision* decision,
                          void* context);
    void* context; // must be valid until the replica is closed
} weft_resolver;

// As weft_open, with resolvers. `key` is null, or as for weft_open_with_key.
weft_code weft_open_with_resolvers(const char* directory, const char* options, const void* key,
                                   size_t key_size, const weft_resolver* resolvers, size_t count,
                                   weft_replica** out);
// Inside a resolver: gives its result, which is copied. To take a sibling, give the address of its `value`.
weft_code weft_decide(weft_decision* decision, const weft_value* result);
// Inside a resolver: makes it fail, with this text for the event.
weft_code weft_fail(weft_decision* decision, const char* why);
// For interpreters, inside a resolver. If this thread may be about to decide more conflicts, it calls
// `function` after the last, so the interpreter's lock can be kept until then. Otherwise WEFT_NOT_FOUND.
weft_code weft_after_pass(void (*function)(void));
// For tests: tries a resolver with up to 7 siblings in every order. WEFT_INVALID_ARGUMENT if results differ.
weft_code weft_check_resolver(const weft_resolver* resolver, const weft_sibling* siblings,
                              size_t count);

// ---- events

typedef struct weft_queue weft_queue;

// Follows changes ("prefix"), "conflicts", "presence", "pending" work, a device's "waiting" or a query
// ("sql"), with the parameters of GET /v1/watch, but without "from" and "alive"; or messages ("topic"). Each
// line there is an event here.
weft_code weft_watch(weft_replica* replica, weft_names parameters, weft_queue** out);
// Whether the application can use a record: 1, or else 0, which leaves it out of a live result as unreadable.
// A negative result fails with WEFT_ABORTED. The record is valid only during the call.
typedef int (*weft_record_check)(void* context, const char* key, const weft_value* record);
// Follows the result of a query of weft_find_sorted. Both functions may be null, and are called only inside
// this call and weft_next. An event comes at first, and then when the result has changed: an object with
// "unreadable", "is_complete" and the "changes" since the last event. Each change has "what", "key", "at",
// "from" and, unless it is "removed", the "record". A query with "count" gets that instead.
weft_code weft_live(weft_replica* replica, const char* prefix, weft_shape* shape, const char* query,
                    weft_sort_key key_of, weft_record_check accepts, void* context,
                    weft_queue** out);
// Follows a tree of records, or its trash. An event comes at first, and then when the tree has changed: an
// object with the "changes" since the last event. Each has "what", "key", "parent", "at", "from_parent" and
// "from". With a shape, those that are not "removed" also have "record" or "unreadable".
weft_code weft_watch_tree(weft_replica* replica, const char* prefix, weft_shape* shape,
                          int of_trash, weft_queue** out);
// The replicas that this process opens from now on put their log into this queue, and not on standard error,
// until the queue ends. An event has "level", "event", "text" and "directory". Not with log_format = 'json'.
weft_code weft_log(weft_queue** out);
// weft_wait without waiting: the queue gives one event, or the error.
weft_code weft_when(weft_change* change, const char* ack, int64_t timeout_ms, weft_queue** out);
// A queue without events. If the replica stops because its disk has failed, the queue ends with the cause,
// as its other queues do. Otherwise it ends with WEFT_CLOSED. Close a failed replica, and open it again.
weft_code weft_when_failed(weft_replica* replica, weft_queue** out);
// Takes the next event. If none comes in time, it gives WEFT_OK and null. An error ends the queue:
// WEFT_CLOSED, WEFT_IO_FAILED, WEFT_NOT_HELD, or WEFT_OVER_BUDGET if more than 16 MiB of events wait.
weft_code weft_next(weft_queue* queue, int64_t timeout_ms, const weft_value** out);
// A descriptor that is readable while weft_next would not wait. Only poll it; it closes with the queue. That
// of weft_live or weft_watch_tree is also readable after a change that may turn out not to matter.
weft_code weft_descriptor(weft_queue* queue, int* out);

#ifdef __cplusplus
}
#endif
#endif
