site_name: Gavel
site_dir: build/site
use_directory_urls: false
hooks: [scripts/docs_hooks.py]
theme:
  name: material
  font: false  # Web fonts would be loaded from the internet.
  features: [navigation.sections, search.highlight]
markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # Headings get the same anchors as on a git host.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
nav:
  - Overview: index.md
  - Tutorials:
      - tutorial.md
      - secure-cluster.md
      - git.md
  - How-to guides:
      - install.md
      - hardware.md
      - deploy.md
      - containers.md
      - security.md
      - access.md
      - sign-in.md
      - membership.md
      - backup.md
      - recovery.md
      - upgrade.md
      - monitoring.md
      - troubleshooting.md
      - proxies.md
      - trees.md
      - history.md
      - delivery.md
      - schemas.md
      - web-ui.md
      - jobs.md
      - recipes.md
      - clients.md
      - java.md
      - client-recipes.md
      - migrating.md
      - consul.md
  - Reference:
      - Server options: reference/server-options.md
      - cli.md
      - Commands: reference/commands.md
      - http-api.md
      - HTTP routes: http-reference.md
      - Python API: reference/python.md
      - JavaScript API: reference/javascript.md
      - Go API: reference/go.md
      - Errors: reference/errors.md
      - limits.md
      - Alarms: reference/alarms.md
      - Metrics: reference/metrics.md
      - Log events: reference/log-events.md
      - glossary.md
      - release-notes.md
  - Explanation:
      - concepts.md
      - performance.md
  - For contributors:
      - architecture.md
      - design.md
      - paxos.md
      - model/README.md
      - storage.md
      - testing.md
