import { expect, test } from 'vitest';
import { diffOf } from './public/difference.ts';
import { startFakeAgent } from '#test/kit/fake-agent.ts';
import { judgeRollout } from './deployment/judge-rollout.ts';
import { describeStatus } from './deployment/rollout.ts';

const JOURNAL = [
  { text: 'serving /srv/www', version: 'a54755e5' },
  { text: '\u001B[31mERROR\u001B[0m\tcannot open /srv/www-2', version: '1c91ab0b' },
  { text: 'A process of this unit has been killed by the OOM killer.' },
];
const spec = { command: ['httpd'], replicas: 1, needs: '', on: [], env: {}, secrets: {} };
const version = '1c91ab0b';

async function failedUpdate(option, container?) {
  const replicas = [
    { node: 'pi', aid: 'rn1pi', version, state: 'failing', restarts: 0, detail: 'the command exited with code 1' },
  ];
  const view = { name: 'web', spec, previous: spec, revision: 2, version, replicas, unplaced: null, state: 'degraded' };
  let kind;
  const agent = await startFakeAgent({
    'services.list': () => [view],
    'services.plan': () => ({ change: 'updated', spec, revision: 2, lines: [], fields: [], effects: [], imports: [] }),
    'services.deploy': ({ target }) => {
      ({ kind } = target);
      return { name: 'web', id: '1' };
    },
    'services.deployment': () => ({
      name: 'web',
      version,
      ...describeStatus(judgeRollout({ version }, view, false), { kind, version }, view),
    }),
    async *'services.logs'() {
      yield* JOURNAL.map((line) => ({ at: 0, ...line, node: 'pi', container, isError: false }));
    },
  });
  const { code, err } = await agent.robonet(['service', 'update', 'web', option]);
  await agent.stop();
  expect(code, err).toBe(1);
  return err;
}

test('a failed update prints only the output and causes of the new version, and suggests a rollback', async () => {
  const err = await failedUpdate('--restart');
  expect(err.match(/(?<=^pi \| ).*/gm)).toEqual(JOURNAL.slice(1).map(({ text }) => text));
  expect(err).toContain('--rollback');
});

test('the output of a failed update names the container of each line', async () => {
  expect(await failedUpdate('--restart', 'db')).toMatch(/^db \| .*cannot open/m);
});

test('a failed rollback does not suggest another', async () => {
  const err = await failedUpdate('--rollback');
  expect(err).toContain('robonet service stop web');
  expect(err).not.toContain('--rollback');
});

test('a difference names each field in words', () => {
  expect(diffOf({ env: { A: '1', B: '2' } }, { env: { A: '1', C: '' } })).toEqual([
    'variable B: removed',
    'variable C: ""',
  ]);
  expect(diffOf(spec, { ...spec, memoryBytes: 2 ** 28, generation: 188 })).toEqual([
    'memory limit: 256 MiB',
    'restart: all replicas',
  ]);
});

test('the undo of a change of nodes waits until the replica has moved back', () => {
  const phaseOn = (node) => {
    const view = {
      name: 'web',
      spec: { ...spec, on: ['a'] },
      version,
      replicas: [{ node, version, state: 'failing' }],
    };
    return judgeRollout({ version: 'bad', undo: { version, reason: 'it exited' } }, view, false).phase;
  };
  expect(['b', 'a'].map(phaseOn)).toEqual(['undoing', 'failed']);
});

test('a name after --publish is explained', async () => {
  const agent = await startFakeAgent({});
  const { err } = await agent.robonet(['service', 'update', 'web', '--publish', 'memo', '--yes']);
  await agent.stop();
  expect(err).toContain('--publish takes no value, so memo begins a command');
});
