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
    run: tar -czf - -C ${{ inputs.folder }} .
    # The archive streams into the store, so its size needs neither memory nor temporary space.
    upload:
      /dev/stdout: backups/${{ inputs.node }}.tar.gz
    timeout: 8h
    retry: { limit: 2, delay: 1m }
  verify:
    after: [pack]
    download:
      /dev/stdin: backups/${{ inputs.node }}.tar.gz
    run: |
      tar -tzf - > names
      echo "$(grep -cv '/$' names) files"
    timeout: 8h
    repeatable: true
  report:
    after: [verify]
    when: failure
    notify: 'The backup failed: ${{ steps.pack.error || steps.verify.error }}'
