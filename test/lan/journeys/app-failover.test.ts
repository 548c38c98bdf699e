import { expect, test } from 'vitest';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { useLan } from '../stage/lan.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const NODES = ['a', 'b', 'c'];
const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    restart: unless-stopped
    ports: ['8081:\${PORT}']
    environment: {TOKEN: '\${TOKEN}'}
    volumes: [data:/data, ./site:/www:ro]
volumes:
  data:
`;
// Appends the query to the volume and syncs it, and returns the private value and all records.
const SCRIPT = `#!/bin/sh
[ -z "$QUERY_STRING" ] || { echo "$QUERY_STRING" >>/data/notes && busybox sync /data/notes; }
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo $TOKEN $(cat /data/notes)
`;
const sh = async (script, host = 'a', stdin?) =>
  (
    await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/notes; cd /root/notes; ${script}`], {
      timeoutMs: 180_000,
      stdin,
    })
  ).trim();
const eventually = (script, host = 'a') =>
  waitFor(
    script,
    { withinMs: 120_000, everyMs: 500, evidence: lan.evidence },
    async () => (await sh(script, host)) || true,
  ).then(({ value }) => value);
const read = () => eventually('curl -fsS -m 3 http://notes.local/cgi-bin/notes', 'client');
const write = (record) => sh(`curl -fsS -m 20 'http://notes.local/cgi-bin/notes?${record}'`, 'client');
const volume = async () => JSON.parse(await sh('robonet volume show notes --json')).volumes[0];

/** Waits until a sync returns only when a standby has the data. */
async function canFailOver() {
  const patience = { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence };
  await waitFor('a standby is complete', patience, async () => (await volume()).copies.some((copy) => copy.isComplete));
}

/** Waits until the standbys have everything that was written before the call. */
async function replicated() {
  const start = Date.now();
  await waitFor(
    'the copies have caught up',
    { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence },
    async () => {
      const waitedMs = Date.now() - start;
      const { copies } = await volume();
      return copies.length === 2 && copies.every(({ ageMs }) => (ageMs ?? Infinity) < waitedMs);
    },
  );
}

// The client has curl, avahi and nothing of roboNet.
const lan = useLan(
  () => [
    ...NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
    { name: 'client', kind: 'full' },
  ],
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh(`robonet node verify ${node}; robonet voters add ${node}`);
    await sh('robonet image push -', 'a', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await sh(`cat >compose.yaml; printf 'PORT=8080\\nTOKEN=hunter1\\n' >.env`, 'a', COMPOSE);
    await sh('mkdir -p site/cgi-bin; cat >site/cgi-bin/notes; chmod +x site/cgi-bin/notes', 'a', SCRIPT);
    await eventually('robonet status | grep "3 voters"');
  },
);

test("a record is read back from the same address when the app's node loses power just after saving it", async () => {
  expect(await sh('robonet app up --yes 2>&1')).toMatch(/The volume data is on \w; copies: [^]*http:\/\/notes.local/);
  await read();
  await canFailOver();
  const { holder } = await volume();
  expect(await write('one')).toBe('hunter1 one');
  await lan.host(holder).powerCut();
  expect(await read()).toBe('hunter1 one');
  const survivor = NODES.find((node) => node !== holder);
  expect(await sh('robonet status --verbose', survivor)).toContain('failed over and has everything that it had synced');
  expect(await write('two')).toBe('hunter1 one two');

  await lan.host(holder).powerOn();
  await waitForMembers(lan.host('a'), NODES);
  await replicated();
  await sh(`robonet volume dismiss notes; robonet volume move notes --to ${holder}`);
  expect(await read()).toBe('hunter1 one two');
}, 400_000);

test('an update that spoils the data and exits is undone, and a waiting request gets the old data', async () => {
  const bad = "services: {web: {restart: 'no', command: [sh, -c, 'echo spoilt >/data/notes; sleep 3; exit 1']}}";
  await sh('cat >bad.yaml', 'a', bad);
  const update = sh('! robonet app up --yes --file compose.yaml --file bad.yaml 2>&1');
  await eventually('grep spoilt /run/robonet-volumes/pool/notes.*/live-*/data/notes', (await volume()).holder);
  expect(await sh('curl -fsS -m 100 http://notes.local/cgi-bin/notes', 'client')).toBe('hunter1 one two');
  expect(await update).toContain('exited with code 1');
  await expectNobodyQuarantined(lan);
}, 300_000);
