# Objects of their own, so that a program which links the static library gets Boost.JSON only if it uses this layer.
json_layer = static_library('weft_json', unit['library/json'],
  include_directories: root,
  dependencies: [needs, precompiled['library']],
  pic: true,
  override_options: optimized)
