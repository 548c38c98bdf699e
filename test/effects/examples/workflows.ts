import { sleep } from '#test/sim/agents/os/time.ts';
import type { Examples } from '../example.ts';

const definition = (scene, name = 'nightly') => ({
  name,
  description: scene.fresh('version '),
  steps: { wait: { sleep: 0 } },
});
const gated = { name: 'gated', steps: { gate: { approval: 'Go on?' } } };
const steps = [
  { kind: 'schedule', timing: { kind: 'interval', minutes: 600 } },
  { kind: 'query', needs: [], on: ['a'] },
  { kind: 'scatter', questions: ['temperature'] },
  { kind: 'gather' },
  { kind: 'synthesize', as: 'table' },
];
const newSchedule = (scene) => ({ sentence: scene.fresh('every 600 minutes '), steps });

async function saved(scene) {
  for (const _ of ['earlier', 'current']) await scene.run('workflows.apply', { definition: definition(scene) });
  return { name: 'nightly' };
}

async function started(scene, workflow) {
  const { id } = await scene.run('workflows.run', { workflow });
  await sleep(500);
  return { run: id };
}

const finished = (scene) => started(scene, definition(scene));
const waiting = (scene) => started(scene, gated);
const scheduled = async (scene) => ({ schedule: (await scene.run('schedule-add', newSchedule(scene))).id });

const attempt = (scene) => ({
  run: 'run',
  key: scene.fresh('key'),
  number: 1,
  version: 'version',
  step: 'stop',
  role: 'main',
  activity: { call: 'kv.put', with: { key: 'step', value: 'done' } },
  reason: '',
  timeoutMs: 10_000,
});

export const api: Examples = {
  'workflows.check': (scene) => ({ definition: definition(scene) }),
  'workflows.grant-request': (scene) => ({ workflow: definition(scene), isSaved: false }),
  'workflows.run': (scene) => ({ workflow: definition(scene) }),
  'workflows.apply': (scene) => ({ definition: definition(scene) }),
  'workflows.remove': saved,
  'workflows.restore': saved,
  'workflows.adopt': saved,
  'workflows.revert-node': (scene) => scene.changesOfA(() => saved(scene)),
  'workflows.dependants': (scene) => ({ node: scene.aid('a') }),
  'workflows.list': {},
  'workflows.show': finished,
  'workflows.watch': finished,
  'workflows.logs': finished,
  'workflows.cancel': waiting,
  'workflows.retry': async (scene) => ({ ...(await finished(scene)), from: 'wait' }),
  'workflows.approvals': {},
  'workflows.approve': waiting,
  'schedule-draft': { steps },
  'schedule-add': newSchedule,
  schedules: {},
  schedule: scheduled,
  'schedule-run': scheduled,
  'schedule-dismiss': scheduled,
  'schedule-remove': scheduled,
};

export const peer: Examples = {
  'workflows.claim-grant': (scene) => ({ workflow: definition(scene), request: attempt(scene), files: [] }),
  'workflows.attempt': (scene) => ({ ...attempt(scene), waitMs: 5_000 }),
  'workflows.may-start': { run: 'run', activity: { call: 'images.prune' } },
  'workflows.permit': (scene) => ({ run: 'run', workflow: definition(scene), version: 'version' }),
  'workflows.stop': { run: 'run', key: 'key', number: 1 },
  'workflows.answers': { workflow: 'nightly' },
};
