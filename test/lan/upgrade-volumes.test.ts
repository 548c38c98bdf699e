/** Upgrades a mesh of release 0.3 node by node while a client writes, with failovers between the two versions. */
import { copyFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { RecordedApp } from './stage/recorded-app.ts';
import { releasedProgram } from './stage/released.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NODES = ['a', 'b', 'c'];
const LONG = { timeout: 600_000 };
const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    restart: unless-stopped
    ports: ['8081:8080']
    healthcheck: {test: [CMD, 'true'], interval: 5s}
    volumes: [data:/data, ./site:/www:ro]
  writer:
    image: localhost/tiny:1
    restart: unless-stopped
    environment: {TOKEN: '\${TOKEN}'}
    command: [sh, -c, 'while sleep 1; do printf "\\n%s" $$TOKEN >>/data/notes; done']
    volumes: [data:/data]
volumes:
  data:
`;

const released = releasedProgram('robonet', 'a0c9b775');
allowOlderDocuments();
const lan = useLan(() => [
  ...NODES.map((name) => ({ name, kind: 'full', programs: { 'robonet-new': robonetProgram() } })),
  { name: 'client', kind: 'full' },
]);
let app;
/** The acknowledged writes that the failovers have lost so far. */
let lost = [];

async function sh(script, host = NODES.find((name) => lan.host(name).isOn)) {
  const command = ['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/notes; cd /root/notes; ${script}`];
  return (await lan.host(host).check(command, { timeoutMs: 180_000 })).trim();
}

const until = async (what, check) =>
  (await waitFor(what, { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, check)).value;
const read = () => until('the app answers', () => sh('curl -fsS -m 3 http://notes.local/cgi-bin/notes'));
const volume = async () => JSON.parse(await sh('robonet volume show notes --json')).volumes[0];

/** Returns what the app had written before, once both standbys have it. */
async function replicated() {
  const log = await read();
  const start = Date.now();
  await until('the copies have caught up', async () => {
    const waitedMs = Date.now() - start;
    const { copies, pinned } = await volume();
    return pinned === null && copies.length === 2 && copies.every(({ ageMs }) => (ageMs ?? Infinity) < waitedMs);
  });
  return log;
}

async function upgrade(node) {
  const { holder } = await volume();
  const instances = () =>
    sh('systemctl show --value -p InvocationID robonet-container-notes.{web,writer} | grep .', holder);
  const before = await instances();
  const start = Date.now();
  await sh('robonet-new update --self; cmp "$(command -v robonet)" "$(command -v robonet-new)"', node);
  expect((await app.writes()).filter(({ isSaved, atMs }) => isSaved && atMs > start).length).toBeGreaterThan(1);
  await until('the app is healthy', () => sh('robonet app list --check', node));
  await replicated();
  expect(await app.lost()).toEqual(lost);
  expect(await instances()).toBe(before);
}

async function failOver() {
  const copiedUntil = Date.now();
  const log = await replicated();
  const holder = lan.host((await volume()).holder);
  await holder.powerCut();
  expect(await read()).toContain(log);
  const lostNow = await app.lost();
  expect(lostNow.filter(({ atMs }) => atMs < copiedUntil)).toEqual(lost);
  lost = lostNow;
  await holder.powerOn();
  await waitForMembers(holder, NODES);
  await replicated();
}

test('0.3 runs an app with a password and two standbys', LONG, async () => {
  const [first, ...others] = NODES.map(lan.host);
  for (const host of [first, ...others]) await copyFile(released, host.path('/usr/local/bin/robonet'));
  await found(first);
  await adopt(first, others);
  await waitForMembers(first, NODES);
  for (const { name } of others) await sh(`robonet node verify ${name}; robonet voters add ${name}`);
  await sh('echo TOKEN=hunter1 >.env', 'a');
  app = new RecordedApp(lan.host('client'), NODES.map(lan.host));
  await app.start(first, 'notes', COMPOSE);
  expect(await replicated()).toContain('hunter1');
});

test('no upgrade restarts the app, and each version takes over from the other', LONG, async () => {
  const { holder: first } = await volume();
  await upgrade(first);
  await failOver();
  const { holder: last } = await volume();
  await upgrade(NODES.find((node) => node !== first && node !== last));
  await failOver();
  await upgrade(last);
  await expectNobodyQuarantined(lan);
});
