# What reads bytes from outside, under libFuzzer (./dev fuzz) and, for the corpora alone, in every test run.
fuzz_targets = static_library('fuzz_targets', unit['tests/fuzz_targets'], unit['tests/made_up'],
  link_with: [sim_world, node_parts], dependencies: [weft, precompiled['library']],
  include_directories: root, override_options: optimized)

if get_option('fuzzers')
  foreach target : ['frame', 'message', 'run', 'unpack', 'segment', 'snapshot', 'identity', 'value', 'control',
      'import', 'records', 'session', 'config', 'audit', 'xml', 'object', 'repository', 'ballot', 'text', 'volume',
      'redis', 'pieces', 'difference', 'packed', 'mdns', 'admitted', 'yjs', 'blocks', 'links',
      'detour_frames', 'places', 'flat']
    executable('fuzz_' + target, 'libfuzzer_main.cpp', link_with: fuzz_targets, dependencies: weft,
      cpp_args: '-DWEFT_FUZZ_TARGET=' + target, link_args: '-fsanitize=fuzzer', include_directories: root,
      build_by_default: false)
  endforeach
endif

test('fuzz',
  executable('corpus_test', 'corpus_test.cpp', link_with: fuzz_targets,
    dependencies: [weft, precompiled['program']], include_directories: root,
    override_options: without_work),
  args: meson.current_source_dir() / 'corpus', timeout: 1200, suite: ['fuzz', 'compiled'])

test('http',
  executable('http_test', 'http_test.cpp', link_whole: test_main, link_with: fuzz_targets,
    dependencies: [test_needs, precompiled['tests']], cpp_args: test_arguments,
    include_directories: root, override_options: of_cases),
  timeout: 600, suite: ['fuzz', 'compiled'])

# Writes the corpora's beginnings: make_corpus tests/fuzz/corpus
executable('make_corpus', 'make_corpus.cpp', link_with: fuzz_targets, dependencies: weft,
  build_by_default: false, include_directories: root)
