import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { workflowOfPlan } from '#agent/features/work/workflows/public/from-plan.ts';
import { lineOf } from '#test/kit/blind-sentences.ts';
import { namedLexicon, namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { faultOf, interpret } from './planner.ts';
import { changesSomething, storageFault } from './reading.ts';
import { awaitChange } from './stage.ts';

const shortOf = ({ graph }) =>
  graph
    .flatMap((step) => {
      if (step.kind === 'call')
        return [
          `${step.method} ${
            JSON.stringify(step.input)
              .match(/web|mqtt|wiki|backup|laptop|nas|pi-\w+/g)
              ?.join() ?? ''
          }`.trim(),
        ];
      if (step.kind === 'query') return [step.on.join() || 'all'];
      return (
        step.action ??
        step.questions ??
        (/^(schedule|wait)$/.test(step.kind) ? [step.timing?.at ?? step.at ?? step.minutes] : [])
      );
    })
    .join('; ');

test.each([
  ['restart web then run the backup workflow', 'services.restart web; workflows.run backup'],
  ['please restart web, mqtt and the wiki', 'services.restart web; services.restart mqtt; services.restart wiki'],
  ['drain attic, then reboot it', 'drain pi-attic; pi-attic; reboot'],
  ['update attic and then drain it', 'pi-attic; update-packages; drain pi-attic'],
  ['restart web and show its logs', 'services.restart web; services.logs web'],
  ['restart web and show the logs', 'services.restart web; services.logs web'],
  [
    'restart web and mqtt, then show their logs',
    'services.restart web; services.restart mqtt; services.logs web; services.logs mqtt',
  ],
  ['stop web, then show the memory of nas', 'services.stop web; nas; memory'],
  ['is web up and when was the last backup', 'services.list web; backups.list'],
  ['is web up and did the backup run today', 'services.list web; workflows.show backup'],
  ['check the alerts on the pis today', 'alerts.list; alerts.list'],
  ['add a replica to web, then restart mqtt', 'services.scale web; services.restart mqtt'],
  ['silence alerts on the pis', 'alerts.silence pi-attic; alerts.silence pi-kitchen'],
  ['set the log level to debug on every pi except attic', 'config.change pi-kitchen'],
  ['what happened on all nodes except the pis yesterday', 'logs.timeline laptop,nas'],
  ['which apps run on the pis', 'services.list; services.list'],
  ['list the alerts and the backups', 'alerts.list; backups.list'],
  ['scale web to 3 and mqtt to 2', 'services.scale web; services.scale mqtt'],
  ['run the backup workflow every night at 2', '02:00; workflows.run backup'],
  ['stop web in 10 minutes', '10; services.stop web'],
  ['tomorrow at 6 am restart web and mqtt', '06:00; services.restart web; services.restart mqtt'],
  ['stop and remove the service web', 'services.stop web'],
  ['restore the wiki to how it was on monday at 3 pm', 'volumes.restore wiki'],
])('%s', async (sentence, plan) => expect(shortOf(await readOnNamedMesh(sentence))).toBe(plan));

test.each([
  "don't restart web and mqtt",
  'should I restart web and run the backup',
  'restart web and mqtt?',
  'restart web or mqtt',
  'restart web and xyzzy',
  'restart web, then xyzzy',
  'is web down? then restart it',
  'check whether mqtt is stuck and restart it',
  'if nas is hot, stop web',
  'reboot nas if it is hot, then restart web',
  'restart web and reboot nas first',
  'stop web, then drain it',
  'update the pis, then drain it',
  'update and stop web',
  'move the wiki to nas and laptop',
  'move the wiki to the pis',
  'remove the pis from the mesh',
  'drain everything except nas',
  'restart web on all nodes except nas',
  'every night drain the hottest node',
  'roll back web to monday at 3 pm',
  'run the nightly backup workflow at once',
  'undo the update of web on monday at 3 pm',
  'publish web and wiki as home',
  'check the backups every night',
  'stop running the backup workflow every night',
  'stop the backup every night',
  'every night update the wiki',
  'every night restart web, then stop mqtt',
  'stop web and remove the name web.local at 3 am',
  'every night stop web, then reboot nas',
])('no plan: %s', async (sentence) => {
  const reading = await readOnNamedMesh(sentence);
  expect(reading.kind === 'graph' && lineOf(reading.graph)).toBe(false);
});

test('a ranking gives the name that is confirmed, and only a choice if a node is silent', async () => {
  const nodes = namedLexicon.names.map((name) => ({ name, aid: name, conditions: [], liveness: 'up' }));
  const answers = nodes.map((node, at) => ({ ...node, kind: 'answered', left: 0, rows: [{ temperature: 40 + at }] }));
  const read = (ask) => {
    const api = { ...namesApi, call: async (method) => ({ status: { nodes }, ask })[method] ?? namesApi.call(method) };
    return interpret('drain the hottest node', { lexicon: namedLexicon, now: NOW }, features, api);
  };
  const plan = await read(answers);
  expect([plan.sentence, changesSomething(plan)]).toEqual(['drain pi-kitchen', true]);
  expect(faultOf(await read(answers.with(0, { ...nodes[0], kind: 'silent', why: 'asleep' }))).message).toMatch(
    /unknown whether .* laptop.*drain pi-kitchen/,
  );
});

test('the next step waits for a change that continues, and a saved plan cannot', async () => {
  const reading = await readOnNamedMesh('run the backup workflow, then shut down nas');
  const wait = (state) =>
    awaitChange(
      reading.parts[0].intent,
      { output: { id: 'a1' } },
      { call: async () => ({ id: 'a1', workflow: 'backup', state }) },
      AbortSignal.abort(),
    );
  await expect(wait('succeeded')).resolves.toBeUndefined();
  await expect(wait('failed')).rejects.toThrow('run a1 of backup failed');
  await expect(wait('running')).rejects.toThrow('aborted');
  expect(storageFault(reading)).toContain('must be the last step');
});

const deployed = (fields) => ({
  'services.deployment': { name: 'web', id: '1', version: 'new', progress: [], request: null, error: null, ...fields },
});

test.each([
  ['restart web', deployed({ phase: 'rolling-out', isPostponed: true }), 'running'],
  ['restart web', deployed({ phase: 'done' }), 'done'],
  ['restart web', deployed({ phase: 'failed', error: { message: 'web is degraded' } }), { failure: 'web is degraded' }],
  ['restart web', deployed({ phase: 'done', version: 'other' }), { failure: 'another command changed web' }],
  ['drain nas', { 'drain-view': { stage: 'tasks' } }, 'running'],
  ['drain nas', { 'drain-view': { stage: 'done' } }, 'done'],
  [
    'back up the store',
    {
      'backups.run': { isRunning: false },
      'backups.list': [{ host: 'nas', path: '/mnt/usb/store', lastGood: { at: 0 } }],
    },
    'running',
  ],
  [
    'back up the store',
    {
      'backups.run': { isRunning: false },
      'backups.list': [{ host: 'nas', path: '/mnt/usb/store', lastFailure: { at: NOW, cause: 'full' } }],
    },
    { failure: 'the backup failed: full' },
  ],
])('the progress of "%s" (%#)', async (sentence, outputs, expected) => {
  const { graph, intent } = await readOnNamedMesh(sentence);
  expect(
    await intent.progress({ version: 'new' }, graph[0].input, {
      api: { call: async (method) => outputs[method] },
      startedAt: NOW,
    }),
  ).toEqual(expected);
});

test('a saved plan keeps the order of calls and actions', async () => {
  const { steps } = workflowOfPlan('plan', (await readOnNamedMesh('stop web, then reboot nas')).graph);
  expect(steps).toMatchObject({ call: { call: 'services.stop' }, action: { action: 'reboot', after: ['call'] } });
});
