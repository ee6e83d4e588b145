find_sources = files('collection.cpp', 'matches.cpp', 'query.cpp', 'shown_rows.cpp')

sqlite = dependency('sqlite3', version: '>=3.38', required: get_option('sqlite'))
needs += sqlite
sql_sources = files('without_sqlite.cpp')
if sqlite.found()
  sql_sources = files(
    'sqlite/answer.cpp',
    'sqlite/functions.cpp',
    'sqlite/notes.cpp',
    'sqlite/query_bounds.cpp',
    'sqlite/query_text.cpp',
    'sqlite/statements.cpp',
    'sqlite/table.cpp',
    'sqlite/table_cursor.cpp',
    'sqlite/table_rows.cpp')
endif
# Objects of their own, so that a program which links the static library needs SQLite only if it asks in SQL.
sql_layer = static_library('weft_sql', 'sql.cpp', sql_sources,
  include_directories: root,
  dependencies: needs,
  pic: true,
  override_options: alone ? [] : ['unity=on', 'unity_size=16'] + fast)
