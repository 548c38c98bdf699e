# yaml-language-server: $schema=../reference/workflow.schema.json
name: release
description: Publish a version once a person approves; withdraw it otherwise.
inputs:
  version:
    description: for example 1.4.0
steps:
  test:
    run: echo ${{ inputs.version }} | grep -Ex '[0-9]+\.[0-9]+\.[0-9]+'
  stage:
    after: [test]
    call: kv.put
    with: { key: release/staged, value: '${{ inputs.version }}' }
    compensate:
      call: kv.delete
      with: { key: release/staged }
  confirm:
    after: [stage]
    approval: Publish version ${{ inputs.version }}?
    timeout: 8h
    default: reject
  publish:
    after: [confirm]
    call: kv.put
    with: { key: release/current, value: '${{ inputs.version }}' }
    retry: 3
