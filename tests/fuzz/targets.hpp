#pragma once
#include "base/bytes.hpp"

#include <span>
#include <string_view>

// Everything that reads bytes from outside, each as one function that takes any bytes. What it finds
// wrong it says by a failed WEFT_CHECK; the sanitizers see the rest.
namespace weft::fuzz {

void frame(byte_view data);      // a stream of frames, arriving in pieces
void message(byte_view data);    // one message of a peer
void run(byte_view data);        // a run, and then the state it makes
void unpack(byte_view data);     // compressed bytes that may lie about their size
void segment(byte_view data);    // a log, as raw bytes or as sound records with any contents
void snapshot(byte_view data);   // a snapshot, whole, or a chunk or the header of a state image
void identity(byte_view data);   // an identity file
void text(byte_view data);       // a saved text or list, or edits of one
void value(byte_view data);      // a scalar, from bytes and from JSON
void control(byte_view data);    // a connection to a node's HTTP server
void import(byte_view data);     // JSON lines
void records(byte_view data);    // a file to import, of any kind
void session(byte_view data);    // what a peer says, to a replica at work
void config(byte_view data);     // a node's configuration file
void audit(byte_view data);      // an audit trail, as raw bytes, or one entry of it
void xml(byte_view data);        // an answer of an S3 service
void repository(byte_view data); // an object of a repository, by its kind
void ballot(byte_view data);     // a vote, an entry of the voters, or what they agree on
void object(byte_view data);     // an encrypted object, read in parts, whole or damaged
void redis(byte_view data);      // what a client sends to the Redis server
void volume(byte_view data);     // the files of all areas, as raw bytes or as intact records
void pieces(byte_view data);     // frames about pieces, over links that break
void difference(byte_view data); // the questions and answers of a difference
void packed(byte_view data);     // compressed frames of a link
void blocks(byte_view data);     // a block of packed keys, a checkpoint, or a state that is packed
void flat(byte_view data);       // a state that is flattened, and damage to its records
void mdns(byte_view data);       // a packet from the local network
void links(byte_view data);      // a frame of the map of links
void detour_frames(byte_view data); // frames of detours, at a relay and at an end
void places(byte_view data);        // the places of the nodes of a tree
void yjs(byte_view data);           // an update of an editor
void admitted(
    byte_view data); // well-formed runs of devices, and the state that the admitted ones make

struct target {
    std::string_view name;
    void (*take)(byte_view data);
};
[[nodiscard]] std::span<const target> targets();

} // namespace weft::fuzz
