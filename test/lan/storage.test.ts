import { readFileSync, writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { stageBoard } from '#test/kit/stage-facts.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const MIB = 1024 * 1024;
const FOLDER = '/var/lib/robonet/features/objects';
const FIRST = ['a', 'b', 'c', 'd'];
const DISK_MIB = { a: 400, b: 400, c: 400, d: 400, large: 4_000, card: 400, fresh: 400 };

const sh = async (host, script) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /srv; ${script}`], { timeoutMs: 180_000 })).trim();
const json = async (host, words) => JSON.parse(await sh(host, `robonet ${words} --json || true`));
const until = (what, look) => waitFor(what, { withinMs: 120_000, everyMs: 500, evidence: lan.evidence }, look);
const statusWhen = (what, holds, host = 'a') =>
  until(what, async () => {
    const status = await json(host, 'store status');
    const nodes = Object.fromEntries(status.nodes.map((node) => [node.name, node]));
    if (!holds({ ...status, ...nodes })) throw new Error(JSON.stringify(status));
    return { ...status, ...nodes };
  });
const healthy = (host?) =>
  statusWhen(
    'the store is healthy',
    ({ settled, degraded, nodes }) => settled && degraded === 0 && nodes.every(({ state }) => state !== 'offline'),
    host,
  );
const problems = async (host) => (await json(host, 'status')).problems.map(({ text }) => text).join('\n');
const putRandom = (name, bytes) => sh('a', `head -c ${bytes} /dev/urandom > ${name}; robonet store put ${name}`);
const expectIntact = async (host, name) =>
  expect(await sh(host, `robonet store get ${name} - | sha256sum`)).toBe(await sh('a', `sha256sum < ${name}`));

async function join(names, { verify = true } = {}) {
  await adopt(lan.host('a'), names.map(lan.host));
  for (const name of verify ? names : [])
    await until(`${name} is verified`, () => sh('a', `robonet node verify ${name}`).then(() => true));
}

const lan = useLan(
  () =>
    Object.entries(DISK_MIB).map(([name, size]) => ({
      name,
      programs: { robonet: robonetProgram() },
      ext4: { path: FOLDER, bytes: size * MIB },
    })),
  async () => {
    for (const name of Object.keys(DISK_MIB)) await sh(name, `chmod 777 ${FOLDER} ${FOLDER}/..`);
    stageBoard(lan.host('card').path('/srv/facts'), 'raspberry-pi-4b');
    await lan.host('card').writeFile('/etc/robonet/config.yaml', 'facts: /srv/facts\n');
    await found(lan.host('a'));
  },
);

test('STOR-01 a file is readable on every node, and `where` states the real redundancy', async () => {
  expect(await putRandom('first', 3_000_000)).toContain('1 copy – at risk');
  expect(await sh('a', 'robonet store where first')).toContain('it is lost if one disk fails');
  await join(FIRST.slice(1));
  await waitForMembers(lan.host('a'), FIRST);
  for (const host of FIRST) await until(`${host} reads it`, () => expectIntact(host, 'first').then(() => true));
  await healthy();
  // b learns only in its next sync that the other new nodes have the version's record.
  await until('b knows of three copies', async () => (await json('b', 'store where first')).object.copies === 3);
  const { object, holders } = await json('b', 'store where first');
  expect([object.copies, holders.reduce((sum, { bytes }) => sum + bytes, 0)]).toEqual([3, 9_000_000]);
});

test('STOR-02 reads continue when a holder dies, and repair starts only after the grace time', async () => {
  await putRandom('big', 100_000_000);
  const written = ({ nodes }) => nodes.map(({ writtenTodayBytes }) => writtenTodayBytes);
  const before = (await healthy()).value;
  await lan.host('d').unplug();
  await statusWhen('d is in its grace time', ({ waitingFor }) => waitingFor.includes('d'));
  await lan.host('d').replug();
  expect(written((await healthy()).value)).toEqual(written(before));

  await lan.host('d').powerCut();
  const cutAt = performance.now();
  await expectIntact('b', 'big');
  await until('progress is shown', async () => /MiB left to copy/.test(await sh('a', 'robonet store status')));
  await statusWhen('three copies are back', ({ degraded, settled }) => degraded === 0 && settled);
  record({
    useCase: 'STOR-02',
    what: 'full redundancy of 100 MB after a power cut',
    measuredMs: performance.now() - cutAt,
    promisedMs: 60_000,
  });
  expect((await json('a', 'store where big')).object.copies).toBe(3);
  await lan.host('d').powerOn();
  await sh('d', 'robonet agent start');
  await healthy();
}, 300_000);

test('STOR-04 a write with too few holders is refused, or flagged until it heals', async () => {
  await lan.lab.split([lan.host('a')], FIRST.slice(1).map(lan.host));
  await statusWhen('a is alone', ({ copiesNow }) => copiesNow === 1);
  const refusal = await sh('a', 'head -c 50000 /dev/urandom > risky; ! robonet store put risky 2>&1');
  for (const name of FIRST.slice(1)) expect(refusal).toContain(`${name} is unreachable`);
  expect(await sh('a', 'robonet store put risky --accept-risk')).toContain('1 copy – at risk');
  for (const words of ['ls risky', 'versions risky', 'where risky'])
    expect(await sh('a', `robonet store ${words}`)).toContain('1 copy – at risk');
  await lan.lab.healAll();
  for (const host of ['a', 'b'])
    await until('the flag clears', async () => (await sh(host, 'robonet store ls risky')).includes('3 copies'));
  await healthy();
});

test('STOR-05 a read returns good data from a rotten disk, repairs it, and names the disk', async () => {
  const path = lan.host('b').path(await sh('b', `find ${FOLDER}/*/chunks -size +1024k | sed -n 1p`));
  const intact = readFileSync(path);
  writeFileSync(path, Buffer.from(intact).fill(0, 5_000, 5_100));
  for (const name of ['first', 'big']) await expectIntact('b', name);
  await until('the copy is repaired', () => readFileSync(path).equals(intact));
  await until('the owner is told', async () =>
    (await problems('a')).includes(`1 damaged copy found on b in ${FOLDER}`),
  );
});

test('STOR-06 after a split, every node shows the same winner and keeps the loser', async () => {
  await lan.lab.split(['a', 'b'].map(lan.host), ['c', 'd'].map(lan.host));
  for (const host of ['a', 'c']) await sh(host, `echo "from ${host}" | robonet store put - notes.txt`);
  await lan.lab.healAll();
  for (const host of FIRST) {
    const { value: copy } = await until(
      'the conflict is listed',
      async () => (await json(host, 'store conflicts')).objects[0],
    );
    expect(copy.name).toMatch(/^notes\.conflict-a-\w+\.txt$/);
    // The conflict copy is pushed to the peers, so it can arrive before the winner, which they fetch in their next sync.
    await until(`${host} has the winner`, async () => (await sh(host, 'robonet store get notes.txt -')) === 'from c');
    expect(await sh(host, `robonet store get notes.txt -; robonet store get ${copy.name} -`)).toBe('from c\nfrom a');
  }
  await healthy();
  expect((await sh('a', 'robonet events --limit 1000')).match(/was changed on two nodes/g)).toHaveLength(1);
});

test('STOR-03 a new node takes a share by its capacity, and an SD card keeps to its budget', async () => {
  await join(['large']);
  await join(['card'], { verify: false });
  const { value: shares } = await statusWhen(
    'both hold data',
    ({ large, card, settled }) => large?.usedBytes > 0 && card?.usedBytes > 0 && settled,
  );
  for (const name of FIRST) expect(shares.large.usedBytes).toBeGreaterThan(1.3 * shares[name].usedBytes);
  expect(shares.card.dailyBytesMax).toBe(16 * 1024 * MIB);
  const budget = Math.ceil(shares.card.writtenTodayBytes / MIB) + 4;
  await sh('a', `robonet config set objects.daily_writes ${budget}M --node card`);
  await statusWhen('the budget is set', ({ card }) => card.dailyBytesMax === budget * MIB);
  expect(await putRandom('more', 30_000_000)).toContain('3 copies');
  await until('the limit is reported', async () =>
    (await problems('a')).includes('card has used its daily write budget'),
  );
  expect((await healthy()).value.card.writtenTodayBytes).toBeLessThanOrEqual(budget * MIB);
  await sh('a', 'robonet config unset objects.daily_writes --node card');
}, 300_000);

test('STOR-08 a low-trust node holds no plaintext, cannot alter data unnoticed, and has nothing after its removal', async () => {
  await sh(
    'a',
    'seq -f "confidential line %g" 400000 > payroll; robonet store put payroll; head -1 payroll | robonet store put - payroll-note',
  );
  await statusWhen('the card accepts data', ({ card, settled }) => card.state === 'ok' && !card.hasKey && settled);
  expect(await sh('card', `! grep -rlae confidential -e payroll /var/lib/robonet; find ${FOLDER} -name key`)).toBe('');
  expect(await sh('card', '! robonet store get payroll - 2>&1')).toContain('holds only encrypted data');

  const path = lan.host('card').path(await sh('card', `find ${FOLDER}/*/chunks -size +1024k | sed -n 1p`));
  const intact = readFileSync(path);
  const forged = Buffer.from(intact).fill(1, 100, 200);
  forged.writeUInt32BE(crc32(forged.subarray(4)));
  writeFileSync(path, forged);
  expect((await json('a', 'store scrub')).damaged).toMatchObject([{ node: 'card', copies: 1 }]);
  await until('the copy is replaced', () => readFileSync(path).equals(intact));

  await sh('card', 'robonet leave');
  await statusWhen(
    'the others have three copies',
    ({ card, settled, degraded }) => card === undefined && settled && degraded === 0,
  );
  expect(await sh('card', `! robonet store get payroll - 2>/dev/null; find ${FOLDER} -name key`)).toBe('');
}, 300_000);

test('STOR-07 data leaves a full and a read-only disk, and no client notices', async () => {
  const before = (await healthy()).value;
  await sh('d', `fallocate -l $(( $(df -B1 --output=avail ${FOLDER} | tail -1) - 5000000 )) ${FOLDER}/filler`);
  await lan.host('c').ext4.failReadOnly();
  const [{ elapsedMs }] = await Promise.all([
    until('both conditions appear', async () => /c cannot write[^]*d is full/.test(await problems('a'))),
    putRandom('during', 10_000_000),
  ]);
  record({
    useCase: 'STOR-07',
    what: 'a full and a read-only disk are reported',
    measuredMs: elapsedMs,
    promisedMs: 10_000,
  });
  await statusWhen('the data has moved', ({ settled, d }) => settled && d.usedBytes < before.d.usedBytes);
  await sh('c', 'robonet agent stop');
  await statusWhen('c is gone', ({ c }) => c.state === 'offline');
  for (const name of ['first', 'big', 'during']) {
    expect((await json('a', `store where ${name}`)).object.copies).toBe(3);
    await expectIntact('b', name);
  }
  await expectNobodyQuarantined(lan);
}, 300_000);

test('STOR-09 a deleted object is restored, and a backup fills a new mesh with a report', async () => {
  await sh('a', 'robonet store rm first; robonet store rm big; robonet store rm more');
  await sh('b', 'robonet store restore first');
  await expectIntact('a', 'first');
  const { done } = await json('a', 'backup run usb/backup');
  const hash = await sh(
    'a',
    `robonet store key > usb/key; rm usb/backup/data/${done.find(({ name }) => name === 'risky').version}; sha256sum < first`,
  );
  await lan.host('fresh').copyFolderFrom(lan.host('a'), '/srv/usb');
  for (const host of lan.lab.hosts) if (host.name !== 'fresh') await host.powerCut();
  await found(lan.host('fresh'), { name: 'rebuilt' });
  const report = await sh(
    'fresh',
    'robonet backup restore --yes --from usb/backup --key-file usb/key 2>&1 || echo "exit $?"',
  );
  for (const { name } of done)
    expect(report).toContain(name === 'risky' ? 'failed: risky: missing from the backup' : `verified: ${name}`);
  expect(report).toMatch(/exit 2$/);
  expect(await sh('fresh', 'robonet store get first - | sha256sum')).toBe(hash);
});
