# `meson test --benchmark` runs the throughput programs of a build of type release. Nothing here is built before it
# is asked for, so a system without Google Benchmark lacks only these.
benchmark_dep = dependency('benchmark', required: false)
if not benchmark_dep.found()
  message('no benchmarks: Google Benchmark is not installed (./dev setup bench)')
  subdir_done()
endif
# What all of them share, their main() among it.
bench_support = static_library('bench_support',
  'support/support.cpp', 'support/process.cpp',
  dependencies: [weft, benchmark_dep], include_directories: root, build_by_default: false)
foreach name : ['types', 'codec', 'log', 'sync', 'latency', 'memory', 'restart', 'snapshot', 'conflicts', 'topologies',
    'archive', 'failover', 'frozen', 'text', 'threads', 'values', 'areas',
    'presence', 'encryption', 'devices', 'attachments', 'undo', 'trees'] + (sqlite.found() ? ['find'] : [])
  # They allocate as the program `weft` does. Only what a key takes is measured with the allocator of most
  # applications, the C library's.
  program = executable('bench_' + name, name + '.cpp', link_whole: bench_support,
    dependencies: [weft, benchmark_dep, name == 'memory' ? [] : mimalloc],
    include_directories: root, build_by_default: false)
  if name in ['sync', 'latency', 'log', 'conflicts', 'topologies']
    benchmark(name, program, args: '--benchmark_min_time=0.2', workdir: meson.project_source_root(),
      timeout: 600, verbose: true)
  endif
endforeach
# Other systems on the same work. They must be installed to run it: ./dev bench peers
executable('bench_redis', 'peers/redis.cpp', 'peers/redis_server.cpp', link_whole: bench_support,
  dependencies: [weft, benchmark_dep], include_directories: root, build_by_default: false)
executable('counted_work', 'support/counted_work.cpp', dependencies: [weft_server, mimalloc], build_by_default: false)
# Records beside SQLite, with the allocator of most applications: ./dev bench records, durable or large_store
if sqlite.found()
  foreach name, source : {'records': 'support/records.cpp', 'large_store': 'support/large_store.cpp',
      'durable': 'support/durable.cpp'}
    executable('bench_' + name, source, dependencies: [weft, sqlite], include_directories: root,
      build_by_default: false)
  endforeach
endif
executable('bench_breadth', 'support/breadth.cpp', link_with: c_static, dependencies: weft, include_directories: root,
  build_by_default: false)
executable('bench_c_interface', 'c_interface.cpp', link_whole: bench_support, link_with: c_static,
  dependencies: [weft, benchmark_dep], build_by_default: false)
