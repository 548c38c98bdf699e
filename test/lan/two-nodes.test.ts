import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const DATA = '/run/robonet-volumes/pool/db.*/live-*/data';

const sh = async (host, script) => (await lan.host(host).check(['bash', '-ec', script], { timeoutMs: 180_000 })).trim();
const eventually = (host, script) =>
  waitFor(script, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, () =>
    sh(host, script).then(() => true),
  );
const statusSays = (host, text) =>
  eventually(host, `s=$(robonet status --verbose || :); echo "$s" >&2; grep -q '${text}' <<<"$s"`);
const runsOn = (host) => eventually(host, 'systemctl is-active robonet-service-db');
/** The nodes on which the service has started, according to this node's data. */
const starts = (host) => sh(host, `cat ${DATA}/starts | xargs`);
const hasCopy = (host) => statusSays(host, 'has a copy, and takes over on your command');
const follow = (host, other) =>
  sh(
    host,
    `robonet voters follow ${other} --confirm "$(robonet voters follow ${other} --dry-run | grep -oP '^plan \\K\\w+')"`,
  );

// `a` is the only voter.
const lan = useLan(
  () => ['a', 'b'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await sh(
      'a',
      `robonet service run db --volume data -- sh -c 'uname -n >>data/starts; sync data/starts; sleep 9999'`,
    );
    await adopt(lan.host('a'), [lan.host('b')]);
    await sh('a', 'robonet node verify b');
    await waitForMembers(lan.host('a'), ['a', 'b']);
    await hasCopy('a');
  },
);

test('the survivor takes over with one command, and the former holder never starts beside it', async () => {
  await expect(sh('b', 'robonet node take-over a --yes')).rejects.toThrow('not known to be offline');
  await sh('a', 'systemctl stop robonet');
  await eventually('b', 'robonet node take-over a --yes 2>&1 | grep "still answers"');
  await lan.host('a').powerCut();
  await statusSays('b', 'robonet node take-over a` on b');
  await sh('b', 'robonet node take-over a --yes');
  await runsOn('b');

  await lan.host('b').unplug();
  await lan.host('a').powerOn();
  await statusSays('a', 'waits for b, which may have taken over');
  await lan.host('b').replug();
  await statusSays('a', 'b reports that its volumes were taken over');
  expect([await starts('a'), await starts('b')]).toEqual(['a', 'a b']);
  await follow('a', 'b');
  await hasCopy('b');
}, 600_000);

test('the service runs, and starts after a power cut, while its standby and only voter is dead', async () => {
  await sh('b', 'robonet volume move db --to a');
  await runsOn('a');
  await hasCopy('a');
  await lan.host('b').powerCut();
  await statusSays('a', 'b is offline');
  await sh('a', 'sleep 20; systemctl is-active robonet-service-db');
  expect(await starts('a')).toBe('a b a');
  await lan.host('a').powerCut();
  await lan.host('a').powerOn();
  await runsOn('a');
  await lan.host('b').powerOn();
  await hasCopy('b');
}, 600_000);

test('the service leaves a node with `tasks: false`, and the only voter when that shuts down', async () => {
  await sh('b', 'robonet config set tasks false --node a');
  await runsOn('b');
  await sh('b', 'robonet config set tasks true --node a');
  await hasCopy('b');
  await lan.host('b').shutDown();
  await runsOn('a');
  await lan.host('b').powerOn();
  await hasCopy('b');
}, 600_000);

// `b` is the only voter, and has only lost its network.
test.each([
  ['b', 'a'],
  ['a', 'b'],
])(
  'after a mistaken takeover the data of %s goes on, and that of %s is kept and reported',
  async (winner, loser) => {
    await eventually('b', 'robonet volume move db --to b');
    await runsOn('b');
    await hasCopy('b');
    await lan.host('b').unplug();
    await eventually('a', 'robonet node take-over b --yes');
    await runsOn('a');
    await sh('a', 'robonet volume dismiss db');
    for (const host of ['b', 'a']) await sh(host, `cd ${DATA}; echo ${host} >side-${winner}; sleep 5`);
    await lan.host('b').replug();
    await statusSays('b', 'a reports that its volumes were taken over');
    await follow(loser, winner);
    await statusSays(winner, `lacks the changes made on ${loser} between`);
    const kept = "$(robonet volume snapshots db | grep -oP '^\\S+-unreplicated' | tail -n 1)";
    await eventually(
      winner,
      `robonet volume export db/data - --snapshot ${kept} | tar xO ./side-${winner} | grep -x ${loser}`,
    );
    await hasCopy(winner);
    await sh(winner, `robonet volume dismiss db; robonet volume move db --to ${loser}`);
    await runsOn(loser);
    expect(await sh(loser, `cat ${DATA}/side-${winner}`)).toBe(winner);
  },
  600_000,
);
