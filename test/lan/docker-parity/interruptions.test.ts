/**
 * Runs generated projects under Docker Compose and on a node, through edits of one container, failing checks, exits and
 * a reboot. After each event it compares which containers were restarted or interrupted, and which answer.
 * `ROBONET_COMPOSE_SEEDS=1-20` chooses the seeds, and `ROBONET_COMPOSE_AT_ONCE` how many projects run together.
 * `dist/interruptions/` gets each comparison, the slow and failed requests, and the node's journal.
 */
import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { appsTree, dockerTree } from '../lab/base-tree.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';
import { found } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { CONTAINERS, EVENT_KINDS, eventScenarioOf, JOB, stateFolderOf } from './generated-events.ts';
import { PLAIN_IMAGE } from './generated-project.ts';
import { CONTROL_PORT, isInterruption, isRemarkable, probeOf, type Response, responsesOf } from './responses.ts';

const [first, last = first] = (process.env.ROBONET_COMPOSE_SEEDS ?? '1-3').split('-').map(Number);
const AT_ONCE = Number(process.env.ROBONET_COMPOSE_AT_ONCE ?? 10);
/** How long the owner follows a broken update before correcting the file. */
const PATIENCE_SECONDS = 75;
/** How long a check fails, and how long the effects of an exit are watched. */
const WATCH_MS = 30_000;
/** How long the containers are watched after an event has ended. */
const AFTERMATH_MS = 5_000;

const DOCKER = { host: 'docker', client: 'a', up: 'docker compose up --detach', down: 'docker compose down --volumes' };
const ROBONET = { host: 'a', client: 'docker', up: 'robonet app up --yes', down: 'robonet app down --yes' };

const sh = (host, script, stdin: string | Buffer = '') =>
  lan.host(host).check(['sh', '-ec', script], { stdin, timeoutMs: 600_000 });
const onBoth = (action) => Promise.all([DOCKER, ROBONET].map(action));

const EVIDENCE = join(import.meta.dirname, '../../../dist/interruptions');
rmSync(EVIDENCE, { recursive: true, force: true });
mkdirSync(EVIDENCE, { recursive: true });
const save = (file, text) => appendFileSync(join(EVIDENCE, file), `${new Date().toISOString()} ${text}\n`);
const saveJournal = async () => save('journal.log', await sh('a', 'journalctl -b -o short-iso --no-pager'));

const trees = { docker: await dockerTree(), node: await appsTree() };
const lan = useLan(
  () => [
    { name: 'docker', kind: 'full', base: trees.docker },
    { name: 'a', kind: 'full', base: trees.node, programs: { robonet: robonetProgram() } },
  ],
  async () => {
    // Docker would otherwise forward unknown names to public servers.
    await onBoth(({ host }) => sh(host, `echo nameserver ${lan.host(host).address} >/etc/resolv.conf`));
    await found(lan.host('a'));
    const image = await tinyImage({ name: PLAIN_IMAGE, text: 'hello', applets: ['rm'] });
    await sh('docker', 'systemctl start docker; docker load', image);
    await sh('a', 'robonet image push -', image);
  },
);

async function up(system, { project, fileWith }, versions, prefix = '') {
  const running = sh(
    system.host,
    `cd /srv/${project}; cat >compose.yaml; ${prefix}${system.up} 2>&1`,
    fileWith(versions),
  );
  save(`${system.host}-up.log`, `${project} ${JSON.stringify(versions)}\n${await running.catch(String)}`);
  return running;
}

const probeAll = ({ host }, scenarios) =>
  probeOf(
    lan.host(host).address,
    scenarios.flatMap((scenario) => [...scenario.ports.values()]),
  );

/** Returns, for each scenario, how often each container has started, and which servers answer. */
async function stateOf(system, scenarios) {
  const counts = await sh(system.host, 'wc -l /srv/state/*/*/starts');
  const responses = responsesOf(await sh(system.client, probeAll(system, scenarios)));
  return scenarios.map(({ project, ports }) => ({
    starts: CONTAINERS.map((name) => new RegExp(`(\\d+) ${stateFolderOf(project, name)}/`).exec(counts)?.[1]),
    answering: CONTAINERS.filter((name) =>
      responses.some(({ port, status }) => port === ports.get(name) && status === 200),
    ),
  }));
}

/** Returns what has happened to a scenario's containers between two states. `responses` are those in between. */
function effectsOf({ ports }, before, after, responses: readonly Response[] = []) {
  const restarted = CONTAINERS.filter((_name, index) => before.starts[index] !== after.starts[index]);
  const hasFailed = (name) => responses.some((each) => each.port === ports.get(name) && isInterruption(each));
  const interrupted = before.answering.filter((name) => hasFailed(name) && !restarted.includes(name));
  return { restarted, interrupted, answering: after.answering };
}

/** Waits until the servers that `wantedOf` returns for each scenario answer. */
const untilAnswering = (system, scenarios, wantedOf) =>
  waitFor(`the servers on ${system.host} answer`, { withinMs: 180_000, everyMs: 2_000 }, async () =>
    (await stateOf(system, scenarios)).every(({ answering }, index) =>
      wantedOf(scenarios[index], index).every((name) => answering.includes(name)),
    ),
  );

/** Requests every port every two seconds during the action, and returns the responses. */
async function whileProbing(system, scenarios, action) {
  await sh(system.client, 'touch /run/probing');
  // Rounds overlap, so that a port that is held delays no request to the others.
  const round = `(${probeAll(system, scenarios)}) >"$(mktemp -p "$rounds")" &`;
  const script = `rounds=$(mktemp -d); while [ -e /run/probing ]; do ${round} sleep 2; done; wait; cat "$rounds"/*`;
  const probing = lan.host(system.client).check(['sh', '-ec', script], { timeoutMs: 1_500_000 });
  try {
    await action();
    await sleep(AFTERMATH_MS);
  } finally {
    await sh(system.client, 'rm /run/probing');
  }
  const responses = responsesOf(await probing);
  for (const response of responses.filter(isRemarkable)) save(`${system.host}-requests.log`, JSON.stringify(response));
  return responses;
}

async function perform(system, scenario, step) {
  const { kind, container, code } = scenario.events[step];
  const edits = scenario.events.slice(0, step + 1).filter((event) => event.kind === 'edit');
  const versions = Object.fromEntries(edits.map((edit) => [edit.container, 'edited']));
  const inState = (script) => sh(system.host, `cd ${stateFolderOf(scenario.project, container)}; ${script}`);
  if (kind === 'failing check') await inState(`touch unhealthy; sleep ${WATCH_MS / 1_000}; rm unhealthy`);
  else if (kind === 'exit') await inState(`echo ${code} >code; mv code exit; sleep ${WATCH_MS / 1_000}`);
  else {
    // Docker accepts the broken version, and roboNet does not. The owner then corrects the file.
    if (kind === 'broken edit')
      await up(system, scenario, { ...versions, [container]: 'broken' }, `timeout ${PATIENCE_SECONDS} `).catch(
        () => undefined,
      );
    await up(system, scenario, versions).catch((error) =>
      expect.soft(error.message, `seed ${scenario.seed}: \`${system.up}\` after the ${kind} of ${container}`).toBe(''),
    );
  }
}

/** Compares the effects on all containers but those in `exempt`, which has a list for each kind of effect. */
function expectSame(ours, docker, exempt, title) {
  const compared = (effects) =>
    Object.fromEntries(
      ['restarted', 'interrupted', 'answering'].map((key) => [
        key,
        effects[key].filter((name) => exempt[key]?.includes(name) !== true),
      ]),
    );
  const verdict = isDeepStrictEqual(compared(ours), compared(docker)) ? 'same' : 'different';
  save('comparisons.log', `${verdict}: ${title}: ${JSON.stringify({ ours, docker, exempt })}`);
  expect.soft(compared(ours), title).toEqual(compared(docker));
}

const describeEvent = ({ kind, container, code }) => `${kind}${kind === 'exit' ? ` ${code}` : ''} of ${container}`;

/**
 * Returns the container that exited soon after its edit, if Docker has left it stopped. roboNet then brings back the
 * earlier version, as docs/reference/updates.md says, so that container is not compared.
 */
function undoneOf(events, dockerAnswering) {
  const [edit, exit] = ['edit', 'exit'].map((wanted) => events.findIndex(({ kind }) => kind === wanted));
  const { container } = events[exit] ?? {};
  const followsEdit = edit !== -1 && edit < exit && events[edit].container === container;
  return followsEdit && !dockerAnswering.includes(container) ? [container] : [];
}

async function compareEvent(scenarios, step) {
  const [docker, ours] = await onBoth(async (system) => {
    const before = await stateOf(system, scenarios);
    const responses = await whileProbing(system, scenarios, () =>
      Promise.all(scenarios.map((each) => perform(system, each, step))),
    );
    const after = await stateOf(system, scenarios);
    return scenarios.map((scenario, index) => effectsOf(scenario, before[index], after[index], responses));
  });
  for (const [index, { seed, project, events, tiedTo }] of scenarios.entries()) {
    const { kind, container } = events[step];
    const title = `seed ${seed}, after ${events
      .slice(0, step + 1)
      .map(describeEvent)
      .join(', ')}`;
    const isEdit = kind.endsWith('edit');
    if (kind === 'failing check' && docker[index].answering.includes(container)) {
      const check = `${container} is unhealthy: its health check (test ! -e /state/unhealthy) exited with code 1`;
      expect.soft(await sh('a', `robonet service logs ${project}`), title).toContain(check);
    }
    if (isEdit) expect(docker[index].restarted, title).toContain(container);
    // An update may hold or restart what the file ties to the change. It need not run a finished job again.
    const undone = undoneOf(events.slice(0, step + 1), docker[index].answering);
    const exempt = isEdit
      ? { restarted: [...tiedTo(container), JOB], interrupted: tiedTo(container) }
      : { restarted: undone, interrupted: undone, answering: undone };
    expectSame(ours[index], docker[index], exempt, title);
  }
}

async function compareReboot(scenarios) {
  const before = await onBoth((system) => stateOf(system, scenarios));
  await saveJournal();
  await onBoth(({ host }) => lan.host(host).reboot());
  await sh('docker', 'systemctl start docker');
  // The comparison names a server that has not returned.
  await untilAnswering(ROBONET, scenarios, ({ ports }) => [...ports.keys()]).catch(() => undefined);
  await sleep(AFTERMATH_MS);
  const after = await onBoth((system) => stateOf(system, scenarios));
  for (const [index, scenario] of scenarios.entries()) {
    const [docker, ours] = [0, 1].map((system) => effectsOf(scenario, before[system][index], after[system][index]));
    // Docker leaves the servers with `no` or `on-failure` stopped. roboNet starts all, as docs/guides/apps.md says.
    const withServers = (names) => CONTAINERS.filter((name) => names.includes(name) || name !== JOB);
    const expected = { ...docker, restarted: withServers(docker.restarted), answering: withServers(docker.answering) };
    expectSame(
      ours,
      expected,
      {},
      `seed ${scenario.seed}, after ${scenario.events.map(describeEvent).join(', ')}, reboot`,
    );
  }
}

const seeds = Array.from({ length: last - first + 1 }, (_each, index) => first + index);
const batches = Object.values(Object.groupBy(seeds, (_seed, index) => Math.floor(index / AT_ONCE)));

test.each(batches.map((batch) => [batch]))(
  'the same containers are restarted or interrupted as under Docker, with the seeds %j',
  async (batch) => {
    const scenarios = await Promise.all(batch.map(eventScenarioOf));
    try {
      await onBoth(async (system) => {
        const folders = scenarios.flatMap(({ project }) => [
          `/srv/${project}`,
          ...CONTAINERS.map((name) => stateFolderOf(project, name)),
        ]);
        await sh(system.host, `mkdir -p ${folders.join(' ')}`);
        await sh(system.host, `systemd-run busybox httpd -f -p ${CONTROL_PORT} -h /srv/state`);
        await Promise.all(scenarios.map((scenario) => up(system, scenario, {})));
        await untilAnswering(system, scenarios, ({ ports }) => [...ports.keys()]);
      });
      for (const step of EVENT_KINDS.keys()) await compareEvent(scenarios, step);
      await compareReboot(scenarios);
    } finally {
      await saveJournal();
      if (batch !== batches.at(-1))
        await onBoth(({ host, down }) =>
          Promise.all(scenarios.map(({ project }) => sh(host, `cd /srv/${project}; ${down}`))),
        );
    }
  },
  1_800_000,
);
