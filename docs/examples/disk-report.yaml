# yaml-language-server: $schema=../reference/workflow.schema.json
name: disk-report
description: Measure every node's root disk, and warn about the fullest.
inputs:
  limit: 90
steps:
  nodes:
    query: {}
  measure:
    for_each: ${{ steps.nodes.output.nodes }}
    on: ${{ item }}
    run: echo "$(df --output=pcent / | tr -dc 0-9) ${{ item }}"
    timeout: 1m
  fullest:
    stdin: ${{ join(steps.measure.output, '\n') }}
    run: |
      sort -rn | awk 'NR == 1 { printf "{\"percent\": %d, \"node\": \"%s\"}", $1, $2 }'
  warn:
    if: steps.fullest.output.percent >= inputs.limit
    notify: The disk of ${{ steps.fullest.output.node }} is ${{ steps.fullest.output.percent }} % full.
  record:
    call: kv.put
    with:
      key: reports/fullest-disk
      value: ${{ steps.fullest.output }}
