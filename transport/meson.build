capnpc = find_program('capnp')
wire_schema = custom_target('wire_schema',
  input: 'wire.capnp',
  output: ['wire.capnp.c++', 'wire.capnp.h'],
  command: [capnpc, 'compile', '--src-prefix=' + meson.current_source_dir(), '-I/usr/include',
            '-oc++:' + meson.current_build_dir(), '@INPUT@'])

transport_sources = [
  wire_schema[1], # wire.cpp includes the other
  files(
    'arrivals.cpp',
    'asio_loop.cpp',
    'beast_stream.cpp',
    'inproc.cpp',
    'link.cpp',
    'loop_threads.cpp',
    'name_lookup.cpp',
    'pieces/paced_line.cpp',
    'pieces/piece_frame.cpp',
    'pieces/piece_receiver.cpp',
    'pieces/piece_sender.cpp',
    'pieces/piece_store.cpp',
    'pieces/send_window.cpp',
    'registry.cpp',
    'run_parts.cpp',
    'sockets.cpp',
    'stream_acceptor.cpp',
    'stream_link.cpp',
    'stream_url.cpp',
    'tcp.cpp',
    'tls.cpp',
    'tls_keys.cpp',
    'tls_stream.cpp',
    'web_socket.cpp',
    'wire.cpp',
    'wire_writer.cpp',
  ),
]
