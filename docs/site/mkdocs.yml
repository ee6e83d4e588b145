# docs/site/build adds the pages and the sidebar.
site_name: weft
use_directory_urls: false
theme:
  name: material
  font: false # the site loads nothing from other hosts
  palette:
    primary: blue grey
  features: [navigation.sections, search.highlight]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # as GitHub's anchors
