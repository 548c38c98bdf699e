# yaml-language-server: $schema=../reference/workflow.schema.json
name: nightly-backup
description: Pack a folder into the file store, then check the stored copy.
inputs:
  node: attic
  # Steps run in the sandbox, so everyone must be able to read this folder.
  folder: /srv/photos
triggers:
  - cron: 0 3 * * *
    timezone: Europe/Berlin
steps:
  pack:
    on: ${{ inputs.node }}
    run: |
      tar -czf backup.tar.gz -C ${{ inputs.folder }} .
      sha256sum backup.tar.gz
    upload:
      backup.tar.gz: backups/${{ inputs.node }}.tar.gz
    retry: { limit: 2, delay: 1m }
  verify:
    download:
      backup.tar.gz: backups/${{ inputs.node }}.tar.gz
    run: |
      echo ${{ steps.pack.output }} | sha256sum --check --quiet
      echo "$(tar -tzf backup.tar.gz | grep -cv '/$') files"
    repeatable: true
  report:
    after: [verify]
    when: failure
    notify: 'The backup failed: ${{ steps.pack.error || steps.verify.error }}'
