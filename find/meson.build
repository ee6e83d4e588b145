sqlite = dependency('sqlite3', version: '>=3.38', required: get_option('sqlite'))
needs += sqlite
# Objects of their own, so that a program which links the static library needs SQLite only if it asks in SQL.
sql_layer = static_library('weft_sql', 'sql.cpp', sqlite.found() ? unit['library/sqlite'] : 'without_sqlite.cpp',
  include_directories: root,
  dependencies: [needs, precompiled['library']],
  pic: true,
  override_options: optimized)
