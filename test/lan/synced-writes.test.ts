/** SQLite keeps every commit that it has synced, whatever happens to its node. */
import { expect, onTestFinished, test } from 'vitest';
import { GATE_LISTENER } from '#agent/platform/workloads/shell/scripts.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NODES = ['a', 'b', 'c'];
const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    restart: always
    ports: ['8081:8080']
    volumes: [data:/data, ./site:/www:ro]
volumes:
  data:
`;
// Runs the request's SQL, and prints what SQLite prints.
const SCRIPT = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
head -c "$CONTENT_LENGTH" | /usr/bin/sqlite3 -bail -cmd '.timeout 60000' /data/db 2>&1 && echo done
`;

const sh = async (node, script, stdin?) =>
  (await lan.host(node).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 180_000, stdin })).trim();
const until = async (what, look) =>
  (await waitFor(what, { withinMs: 240_000, everyMs: 2_000, evidence: lan.evidence }, look)).value;
const volume = async (node) => JSON.parse(await sh(node, 'robonet volume show notes --json')).volumes[0];

/** The client runs on the node itself, and so also reaches an app that is cut off. */
async function ask(node, sql, seconds = 5) {
  const curl = `curl -s -m ${seconds} --data-binary @- http://${lan.host(node).address}:8081/cgi-bin/sql || true`;
  return sh(node, curl, sql);
}

const confirmed = [];
let notes = 0;

/**
 * By default SQLite ends a commit by deleting its journal, and does not sync that. A fault that follows at once can then
 * undo the commit, as on any disk. `saved-data.test.ts` tests that setting.
 */
const SYNC_WHOLE_COMMIT = 'pragma synchronous=extra;';

/** Returns the app's answer, which is empty if none came in time. */
async function save(node, seconds?, settings = '') {
  notes += 1;
  const id = String(notes);
  const answer = await ask(node, `${settings}insert into notes values (${id});`, seconds);
  if (answer === 'done') confirmed.push(id);
  return answer;
}

async function protectedHolder() {
  const { holder } = await until('both standbys are complete', async () => {
    // A node that has just returned may still show the record from before.
    const views = await Promise.all(NODES.map(volume));
    const isProtected = (view) =>
      view.holder === views[0].holder && view.copies.filter(({ isComplete }) => isComplete).length === 2;
    if (!views.every(isProtected)) throw new Error(JSON.stringify(views));
    // The app would otherwise return to its earlier node during the test.
    await sh('a', `robonet volume move notes --to ${views[0].holder}`);
    expect(await ask(views[0].holder, 'select 1;')).toBe('1\ndone');
    return views[0];
  });
  return { holder, others: NODES.filter((node) => node !== holder) };
}

async function expectAllNotes(nodes) {
  const rows = await until(`the app answers on ${nodes.join(' or ')}`, async () => {
    const answers = await Promise.all(nodes.map((node) => ask(node, 'select id from notes;', 2)));
    return answers.find((answer) => answer.endsWith('done'));
  });
  expect(rows.split('\n')).toEqual(expect.arrayContaining(confirmed));
}

const lan = useLan(
  () => NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh('a', `robonet node verify ${node}; robonet voters add ${node}`);
    await sh(
      'a',
      'robonet image push -',
      await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', programs: ['/usr/bin/sqlite3', '/usr/bin/perl'] }),
    );
    await sh('a', 'mkdir -p /root/notes/site/cgi-bin; cat >/root/notes/compose.yaml', COMPOSE);
    await sh('a', 'cd /root/notes/site/cgi-bin; cat >sql; chmod +x sql', SCRIPT);
    await until('all nodes vote', () => sh('a', 'robonet voters | grep "3 voters"'));
    await sh('a', 'robonet app up /root/notes --yes');
    expect(await ask((await volume('a')).holder, 'create table notes (id);', 60)).toBe('done');
  },
);

test('a commit survives a power cut that follows it at once', async () => {
  const { holder, others } = await protectedHolder();
  expect(await save(holder, 60, SYNC_WHOLE_COMMIT)).toBe('done');
  await lan.host(holder).powerCut();
  onTestFinished(() => lan.host(holder).powerOn());
  await expectAllNotes(others);
}, 600_000);

test.each([
  ['has lost its cable', (host) => host.unplug(), (host) => host.replug()],
  [
    'has a frozen agent',
    (host) => sh(host.name, 'systemctl kill --signal=STOP robonet'),
    (host) => host.run(['systemctl', 'kill', '--signal=CONT', 'robonet']),
  ],
])(
  'a holder that %s confirms nothing, and the app goes on elsewhere',
  async (_fault, begin, end) => {
    const { holder, others } = await protectedHolder();
    expect(await save(holder, 60, SYNC_WHOLE_COMMIT)).toBe('done');
    await begin(lan.host(holder));
    onTestFinished(() => end(lan.host(holder)));
    expect(await save(holder)).toBe('');
    await expectAllNotes(others);
  },
  600_000,
);

test('commits succeed while the listener is killed, and the agent is killed or restarted', async () => {
  for (const fault of [
    'systemctl kill --signal=KILL robonet-sync-gate',
    'systemctl restart --no-block robonet',
    'systemctl kill --signal=KILL robonet',
  ]) {
    const { holder } = await protectedHolder();
    await sh(holder, fault);
    const answer = await save(holder, 60);
    // On a slow machine a killed agent returns too late, and the app fails over.
    const hasMoved = (await until('the agents answer', () => volume('a'))).holder !== holder;
    expect(answer, fault).toBe(hasMoved && fault.endsWith('KILL robonet') ? '' : 'done');
    await expectAllNotes(NODES);
  }
}, 900_000);

test('after an import, the app waits for its node and returns with every commit', async () => {
  const { holder, others } = await protectedHolder();
  const ids = Array.from({ length: 200 }, (_, index) => String(1_000 + index));
  expect(await ask(holder, ids.map((id) => `insert into notes values (${id});`).join('\n'), 120)).toBe('done');
  confirmed.push(...ids);
  await lan.host(holder).powerCut();
  await until('status offers a takeover', () => sh(others[0], `{ robonet status || true; } | grep 'take-over'`));
  expect((await volume(others[0])).holder).toBe(holder);
  await lan.host(holder).powerOn();
  await expectAllNotes([holder]);
}, 600_000);

test('a write with O_SYNC returns only when no standby is complete', async () => {
  const { holder, others } = await protectedHolder();
  const writer = `sysopen(F, "/data/log", 0x101042) && syswrite(F, "x") && open(D, ">/data/written") && sleep 999`;
  await sh('a', `systemd-run --uid=root robonet app exec notes -- /usr/bin/perl -e '${writer}'`);
  await until('the write has returned', () => sh(holder, 'ls /run/robonet-volumes/pool/notes.*/live-*/data/written'));
  expect((await volume(holder)).copies.filter(({ isComplete }) => isComplete)).toEqual([]);
  await until('the reason is stated', async () => (await volume(others[0])).waitReason?.includes('O_SYNC'));
}, 600_000);

test('a listener without an agent opens its gates only if some agent renews the leases', async () => {
  const listener = (
    run,
  ) => `mkdir -p ${run}/fence ${run}/gate/app; cp /root/listener.pl ${run}/gate; touch ${run}/gate/app/held
    systemd-run --property=Type=notify perl ${run}/gate/listener.pl ${process.arch} ${run}/gate`;
  await sh('a', `cat >/root/listener.pl; ${listener('/run/silent')}; ${listener('/run/renewed')}`, GATE_LISTENER);
  await until('the gate opens', () =>
    sh('a', 'date +%N >/run/renewed/fence/leases; test ! -e /run/renewed/gate/app/held; echo open'),
  );
  expect(await sh('a', 'ls /run/silent/gate/app')).toBe('held');
}, 300_000);
