import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const programs = () => ({ robonet: robonetProgram() });
const sh = async (script, host = 'laptop') =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 120_000 })).trim();
const eventually = (script, host?) =>
  waitFor(script, { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const volume = async () => JSON.parse(await sh('robonet volume show db --json')).volumes[0];
const other = (name) => (name === 'a' ? 'b' : 'a');

// Each row is the time of its commit. The client records it outside the volume, once sqlite3 has acknowledged it.
const CLIENT = `sqlite3 data/db 'pragma journal_mode=wal; create table if not exists commits(at integer primary key)'
while :; do at=$(date +%s%3N); sqlite3 -cmd '.timeout 5000' data/db "pragma synchronous=full; insert into commits values($at)" && echo $at >>acknowledged; sleep 0.2; done`;

const acknowledged = async (host) =>
  (await sh('cat /var/lib/robonet-services/db/acknowledged', host)).split('\n').map(Number);

async function exported(options = '') {
  // The oldest snapshot can be from before the client made its table.
  const query = `sqlite3 db 'pragma integrity_check; create table if not exists commits(at); select at from commits'`;
  const [integrity, ...rows] = (
    await sh(`cd $(mktemp -d); robonet volume export db/data - ${options} | tar x; ${query}`, 'keeper')
  ).split('\n');
  expect(integrity).toBe('ok');
  return new Set(rows.map(Number));
}

/** Waits until the service commits on that node. */
async function runsOn(host) {
  await eventually(`test "$(tail -1 /var/lib/robonet-services/db/acknowledged)" -gt ${Date.now()}`, host);
}

/** Waits until the standby has everything that was written before the call. */
async function replicated() {
  const start = Date.now();
  await waitFor('the copy has caught up', { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, async () => {
    const waitedMs = Date.now() - start;
    return ((await volume()).copies[0]?.ageMs ?? Infinity) < waitedMs;
  });
}

/** The commits of `from` since `start` that the volume lacks must be the last ones, within the stated time, and kept as a snapshot. */
async function expectFailover(from, start) {
  const { loss } = await volume();
  const rows = await exported();
  const before = (await acknowledged(from)).filter((at) => at >= start);
  const lost = before.filter((at) => !rows.has(at));
  expect(before.length).toBeGreaterThan(lost.length);
  expect(lost).toEqual(before.slice(before.length - lost.length));
  expect(lost.filter((at) => at < loss.since - 2_000 || at > loss.since + loss.maxMs)).toEqual([]);
  expect((await acknowledged(other(from))).find((at) => at >= start)).toBeGreaterThan(before.at(-1));
  if (lost.length > 0) {
    expect(await sh('robonet status --verbose || true')).toMatch(/service db failed over and .*up to \d+ seconds/);
    await eventually(`robonet volume snapshots db | grep -E -- '-unreplicated .* ${from}[, ]'`);
    const { snapshots } = JSON.parse(await sh('robonet volume snapshots db --json'));
    const kept = await exported(
      `--snapshot ${snapshots.findLast(({ label, nodes }) => label === 'unreplicated' && nodes.includes(from)).id}`,
    );
    expect(lost.filter((at) => !kept.has(at))).toEqual([]);
  }
  await sh('robonet volume dismiss db');
}

// `laptop` has neither systemd nor btrfs. `keeper` is the only voter.
const lan = useLan(
  () => [
    { name: 'laptop', programs: programs() },
    ...['keeper', 'a', 'b'].map((name) => ({ name, kind: 'full', programs: programs() })),
  ],
  async () => {
    await found(lan.host('keeper'));
    await adopt(lan.host('keeper'), ['laptop', 'a', 'b'].map(lan.host));
    await sh('robonet node verify laptop', 'keeper');
    await waitForMembers(lan.host('laptop'), ['laptop', 'keeper', 'a', 'b']);
    await lan.host('laptop').writeFile('/tmp/client.sh', CLIENT);
    // The client syncs more often than a standby can follow.
    await eventually(
      'robonet service run db --on a --on b --failover always --volume data -- sh -c "$(cat /tmp/client.sh)"',
    );
  },
);

test('a move and a reboot lose no commit', async () => {
  const { holder } = await volume();
  await runsOn(holder);
  await sh(`robonet volume move db --to ${other(holder)}`);
  await runsOn(other(holder));
  await replicated();
  await lan.host(other(holder)).reboot();
  await runsOn(holder);
  const commits = [...(await acknowledged('a')), ...(await acknowledged('b'))];
  const rows = await exported();
  expect(commits.filter((at) => !rows.has(at))).toEqual([]);
  expect((await volume()).loss).toBeNull();
}, 400_000);

test('a standby that was unplugged does not take over on its return', async () => {
  const { holder } = await volume();
  for (const seconds of [14, 20]) {
    await replicated();
    await lan.host(other(holder)).unplug();
    await sh(`sleep ${seconds}`);
    await lan.host(other(holder)).replug();
  }
  await replicated();
  expect(await volume()).toMatchObject({ holder, loss: null });
}, 400_000);

test('after a power cut the standby starts from its snapshot, and the loss is stated', async () => {
  const start = Date.now();
  const { holder } = await volume();
  await runsOn(holder);
  await replicated();
  await lan.host(holder).powerCut();
  await runsOn(other(holder));
  await lan.host(holder).powerOn();
  await expectFailover(holder, start);
}, 400_000);

test('the service of a frozen agent is frozen before the standby starts, and then killed', async () => {
  const start = Date.now();
  const { holder } = await volume();
  await runsOn(holder);
  await replicated();
  await sh('systemctl kill --signal=STOP robonet', holder);
  await runsOn(other(holder));
  await sh('systemctl kill --signal=CONT robonet', holder);
  await eventually('! systemctl is-active robonet-service-db', holder);
  await expectFailover(holder, start);
  await eventually(`robonet events --limit 200 | grep 'service db was paused on ${holder}'`, holder);
}, 400_000);

test('a restore can be undone', async () => {
  const { holder } = await volume();
  const first = JSON.parse(await sh('robonet volume snapshots db --json')).snapshots.find(({ nodes }) =>
    nodes.includes(holder),
  );
  const before = await exported();
  const { undo } = JSON.parse(await sh(`robonet volume restore db --snapshot ${first.id} --json`));
  expect((await exported()).isSupersetOf(before)).toBe(false);
  await sh(`robonet volume restore db --snapshot ${undo}`);
  expect((await exported()).isSupersetOf(before)).toBe(true);
}, 200_000);

test("a container's volume follows a drain, and the fence freezes and thaws the container", async () => {
  await sh('robonet service stop db; robonet node verify a; robonet node verify b', 'keeper');
  await lan.host('keeper').writeFile('/tmp/image.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await sh('robonet image push - localhost/tiny:1 </tmp/image.tar', 'keeper');
  const command = `sh -c 'echo start >>/data/starts; echo "starts: $(wc -l </data/starts)"; while sleep 0.2; do echo >>/data/ticks; done'`;
  await eventually(
    `robonet service run app --on a --on b --image localhost/tiny:1 --stop-timeout 1s --volume state:/data -- ${command}`,
  );
  const { holder } = JSON.parse(await sh('robonet volume show app --json')).volumes[0];
  await sh(`robonet node drain ${holder}`);
  await eventually(`robonet service logs app | grep '${other(holder)} .*starts: 2'`);
  const unit = 'robonet-container-app.main.service';
  await sh(`systemctl is-active ${unit}; systemctl kill --signal=STOP robonet`, other(holder));
  const ticks = '$(cat /run/robonet-volumes/pool/app.*/live-*/state/ticks | wc -l)';
  await eventually(`before=${ticks}; sleep 3; test $before = ${ticks}`, other(holder));
  await sh('systemctl kill --signal=CONT robonet', other(holder));
  await eventually(`before=${ticks}; sleep 1; test $before != ${ticks}`, other(holder));
  expect(await sh('robonet service logs app')).not.toContain('starts: 3');
}, 400_000);

test('without btrfs an imported volume is local and pins its service, until it is removed', async () => {
  await sh(
    'mkdir /tmp/in; echo kept >/tmp/in/file; ln -s file /tmp/in/link; robonet volume import notes/files /tmp/in',
  );
  await sh('! echo junk | robonet volume import notes/files -');
  expect(
    await sh(
      `robonet service run notes --volume files -- sh -c 'cat files/link && touch files/new && exec sleep 600' 2>&1`,
    ),
  ).toContain('notes is pinned there');
  expect(await sh('robonet service logs notes')).toContain('laptop | kept');
  expect(await sh('! robonet volume remove notes --yes 2>&1')).toContain('robonet service stop notes');
  await sh('robonet service stop notes; robonet volume remove notes --yes', 'keeper');
  await eventually('! robonet volume show notes');
  await expectNobodyQuarantined(lan);
}, 200_000);
