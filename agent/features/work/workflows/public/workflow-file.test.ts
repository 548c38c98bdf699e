import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { graphOf } from './graph.ts';
import { parseWorkflow, readWorkflowFile } from './workflow-file.ts';

const EXAMPLES = join(import.meta.dirname, '../../../../../docs/examples');
const read = (body: string) => parseWorkflow('w.yaml', `name: w\n${body}\n`).workflow;

describe('a workflow file', () => {
  it.each([
    [
      'steps:\n  a: { run: x, after: [b] }\n  b: { run: y, after: [a] }',
      /^w.yaml:3:\d+: steps.a.after: these steps wait for each other: a → b → a$/,
    ],
    ['steps:\n  a:\n    run: echo ${{ steps.a.output }}', /:3:.*a → a/],
    ['steps:\n  build: { run: x }\n  b: { run: y, after: [biuld] }', /:4:24: .*did you mean build\?/],
    ['steps:\n  a:\n    run: echo ${{ inputs.who }}', /:4:.*no input 'who'/],
    ['inputs: { who: }\ntriggers: [{ every: 1h }]\nsteps: { a: { run: x } }', /:2:.*give it a default/],
    ['steps:\n  a: { run: x }\n  b: { run: y, if: steps.a.outputs }', /:4:.*did you mean output\?/],
    ['steps:\n  a: { run: x }\n  b: { run: y, if: steps.a.output == ok }', /:4:.*single quotes/],
    [
      `steps:\n  a: { run: x }\n  b: { run: y, when: always, if: "steps.a.state == 'failure'" }`,
      /:4:.*never 'failure'; it is one of succeeded, failed/,
    ],
    [`steps:\n  a: { run: x }\n  b: { run: y, if: "'success' == '\${{ steps.a.state }}'" }`, /:4:.*never 'success'/],
    [`steps:\n  a: { run: x }\n  b: { run: y, if: "steps.a.state == 'failed'" }`, /:4:.*when: always/],
    [`steps:\n  a: { run: x }\n  b: { run: y, if: "!(steps.a.state == 'succeeded')" }`, /:4:.*when: always/],
    [`steps:\n  a: { run: x }\n  b: { run: y, if: "steps.a.state == 'skipped'" }`, /:4:.*when: always/],
    ['steps:\n  a: { run: x }\n  b: { run: y, if: steps.a.error }', /:4:.*when: always/],
    [`steps:\n  a: { run: x, if: "trigger.kind == 'cron'" }`, /:3:.*never 'cron'/],
    ['steps:\n  a:\n    run: echo ${{ trigger.file }}', /:4:.*no value 'file'/],
    ['steps:\n  a: { run: x, if: 1 + 1 }', /:3:.*cannot read "1 \+ 1"/],
    ['steps:\n  a:\n    run: echo ${{ item }}', /:4:.*for_each/],
    ['steps:\n  a:\n    run: echo ${{ run.id', /:4:.*not closed/],
    ['steps:\n  a: { run: x, sleep: 1s }', /:3:.*exactly one of/],
    ['steps:\n  a:', /:3:.*exactly one of/],
    ['steps:\n  a: { run: x, retyr: 2 }', /:3:.*did you mean retry/],
    ['steps:\n  a: { sleep: 1s, env: { A: b } }', /:3:.*does not apply/],
    ['steps:\n  a: { run: x, timeout: soon }', /:3:.*a duration such as/],
    ['steps:\n  a: { run: x, on: [p, q] }', /:3:.*for_each/],
    ['steps:\n  a: { action: rebot }', /:3:.*did you mean reboot/],
    ['steps:\n  a: { action: reboot }', /:3:.*`all: true` for every node/],
    ['steps:\n  a: { action: reboot, on: [], all: false }', /:3:.*`all: true` for every node/],
    ['steps:\n  a: { action: reboot, on: pi, all: true }', /:3:.*selects every node/],
    ['steps:\n  a: { run: x, all: true }', /:3:.*does not apply/],
    [
      'steps:\n  a: { query: { ask: [disk], rank: { question: disk, column: x, order: top, count: 1 } } }',
      /:3:.*no such column/,
    ],
    [
      'steps:\n  a:\n    run: |\n      date\n      if [[ -e x ]]; then :; fi\n    image: localhost/a:1',
      /:6:1: .*\[\[ needs bash/,
    ],
    ['inputs: { who: x }\nsteps:\n  a:\n    run: echo "$who"', /:5:.*write \$\{\{ inputs.who \}\}/],
    ['inputs: { who: x }\nsteps:\n  a:\n    run: echo {{ inputs.who }}', /:5:.*write \$\{\{ inputs.who \}\}/],
    ['steps:\n  a:\n    run: echo a=1 >> $GITHUB_OUTPUT', /:4:.*print the value/],
    ['steps:\n  a:\n    run: |\n      #!/usr/bin/python3\n      print(${{ run.id }})', /:6:1: .*env:/],
    ['steps:\n  a:\n    run: echo $${{ run.id }}', /:4:.*dollar sign/],
    ['steps:\n  a: { run: x, if: always() }', /:3:.*when: always/],
    ['steps:\n  a: { pool: p, with: { id: 007 } }', /:3:.*number 7/],
    ['steps:\n  a: { run: x, secrets: { A: b } }', /:3:.*on: NODE/],
    ['steps:\n  - run: x', /:3:.*NAME: \{ run: COMMAND \}/],
    ['triggers: [{ cron: 0 25 * * * }]\nsteps: { a: { run: x } }', /:2:.*expected minute, hour/],
    ['triggers: [{ cron: 0 0 31 2 * }]\nsteps: { a: { run: x } }', /:2:.*never comes/],
    [
      'triggers: [{ cron: 0 3 * * *, timezone: Europe/Berlni }]\nsteps: { a: { run: x } }',
      /:2:.*did you mean Europe\/Berlin/,
    ],
    ['triggers: [{ file_stored: in/ }]\nsteps: { a: { run: x, upload: { f: in/f } } }', /:3:.*without end/],
  ])('reports the line of %j', (body, expected) => expect(() => read(body)).toThrow(expected));

  it.each([
    ['test "$1" == x', '#!/usr/bin/env bash\ntest "$1" == x'],
    ['set -euo pipefail', '#!/usr/bin/env bash\nset -euo pipefail'],
    ['#!/bin/sh -u\nsource x', '#!/usr/bin/env bash -u\nsource x'],
  ])('has bash run %j, and says so', (script, run) => {
    const { workflow, warnings } = parseWorkflow(
      'w.yaml',
      `name: w\nsteps:\n  a: { run: date, fallback: { run: ${JSON.stringify(script)} } }\n`,
    );
    expect(workflow.steps).toEqual({ a: { run: 'date', fallback: { run } } });
    expect(warnings).toEqual([expect.stringMatching(/:3:.*so bash runs this script/)]);
  });

  it.each([
    `when: always, if: "steps.a.state == 'failed'"`,
    `if: "steps.a.state != 'failed' && trigger.kind == 'time'"`,
  ])('accepts %s', (keys) =>
    expect(parseWorkflow('w.yaml', `name: w\nsteps:\n  a: { run: x }\n  b: { run: y, ${keys} }\n`).warnings).toEqual(
      [],
    ),
  );

  it('is read as people type it', () => {
    expect(
      read(
        'Steps:\n  a: { command: true, env: { N: 007 } }\n  b:\n    run: [sleep, 1]\n    depends-on: a\n    retries: "2"',
      ).steps,
    ).toEqual({
      a: { run: 'true', env: { N: '007' } },
      b: { run: ['sleep', '1'], after: ['a'], retry: 2 },
    });
  });

  it('keeps numbers as typed, and takes anchors and unquoted cron lines', () => {
    const { steps, triggers } = read(
      'x-all: &all { retry: 2, timeout: 1m }\ntriggers:\n- cron: */5 * * * * # often\n- { cron: 0 8,20 * * *, tz: UTC }\n- cron: @daily\n' +
        'steps:\n  a:\n    <<: *all\n    retry: 1\n    for_each: [3.10, 007, 5, { v: 1.0 }]\n    run: &say echo "[[ {a,b}"\n  b: { run: *say }',
    );
    expect(triggers.map(({ cron }) => cron)).toEqual(['*/5 * * * *', '0 8,20 * * *', '@daily']);
    expect(steps).toEqual({
      a: { retry: 1, timeout: '1m', for_each: ['3.10', '007', 5, { v: '1.0' }], run: steps.b.run },
      b: { run: 'echo "[[ {a,b}"' },
    });
    expect(() => read('steps: { a: { pool: p, with: &w [*w, *w] } }')).toThrow(/:2:/);
  });

  it('warns where cron dialects differ', () => {
    expect(
      parseWorkflow('w', 'name: w\ntriggers: [{ cron: 0 0 */2 * 1 }]\nsteps: { a: { run: x } }').warnings[0],
    ).toMatch(/^w:2:.*Debian's cron/);
  });

  it('orders steps by `after` and by the values they use', () => {
    const graph = graphOf(
      read(
        'steps:\n  c: { run: x, if: steps.my-b.output }\n  my-b: { run: x, after: constructor }\n  constructor: { run: x }',
      ),
    );
    expect(graph.map(({ name, depth }) => [name, depth])).toEqual([
      ['constructor', 0],
      ['my-b', 1],
      ['c', 2],
    ]);
  });

  it('gives a workflow or a problem with a line for any damaged example', () => {
    let seed = 7;
    const random = (bound: number) => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed % bound;
    };
    for (const name of readdirSync(EXAMPLES).filter((file) => file.endsWith('.yaml'))) {
      expect(readWorkflowFile(join(EXAMPLES, name)).warnings).toEqual([]);
      const text = readFileSync(join(EXAMPLES, name), 'utf8');
      for (let round = 0; round < 25; round += 1) {
        const at = random(text.length);
        try {
          parseWorkflow(name, text.slice(0, at) + ' {}[]:.$\'"(\n'[random(12)] + text.slice(at + random(4)));
        } catch (error) {
          expect(error).toMatchObject({ code: 'RN-WORKFLOW-001', message: expect.stringMatching(/^\S+:\d+:\d+: /) });
        }
      }
    }
  });
});
