/**
 * PHYS-01: owner writes the image to a card with a one-file seed (name, network, SSH key, invitation) and boots it with no keyboard:
 * within 60 s the laptop lists it as pending with model, RAM and MAC and the same fingerprint phrase the node prints on its own console;
 * with a typo in the seed it still appears, as "seed error, line N", and joins nothing. Here the boards boot systemd with the units and
 * files of the image; the very image boots in `npm run test:images`.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { readSeed, type Seed } from '#provisioner/seed/seed.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { HostOptions } from '#test/lan/lab/lab.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { cardsFrom, SEED_PATH, seedOn, smallImage, startingFromCard } from '#test/lan/stage/card.ts';
import { eventsOf, robonet, robonetOk, statusOf } from '#test/lan/stage/documents.ts';
import { FOREIGN_ANSWERED, giveAddressAway } from '#test/lan/stage/foreign.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { expectHealthy, found, invite, waitForMembers } from '#test/lan/stage/mesh.ts';
import { laptopPrograms, robonetProgram } from '#test/lan/stage/programs.ts';
import { scan } from '#test/lan/stage/scanning.ts';

const WITHIN_MS = 60_000;
/** The lab waits for a host's sshd; on a board a key switches it on. */
const ssh_key = [`ssh-ed25519 ${'A'.repeat(68)}`];

const lan = useLan(
  () => [
    { name: 'neighbour', programs: { robonet: robonetProgram() } },
    { name: 'laptop', maker: 'dell', programs: laptopPrograms() },
  ],
  async () => {
    // A foreign mesh is up first.
    await found(lan.host('neighbour'), { name: 'next-door', admission: 'open' });
    await found(lan.host('laptop'));
  },
);

/** The first board's seed, for a second card with the same bytes. */
let copied = '';

/** A board with its card in, switched on. */
async function plugIn(name: string, seed: string, circumstances: Partial<HostOptions> = {}): Promise<Host> {
  return lan.lab.addHost({
    name,
    kind: 'booted',
    alterations: [startingFromCard(seed)],
    programs: { robonet: robonetProgram() },
    ...circumstances,
  });
}

/** Cards for several boards, made with one command; what stands on each. */
async function seedsOfBatch(names: readonly string[]): Promise<readonly Seed[]> {
  const folder = await mkdtemp(join(tmpdir(), 'cards-'));
  try {
    await writeFile(join(folder, 'seed'), seedText({ labels: { room: 'attic' }, ssh_key }));
    const options = names.flatMap((name) => ['--name', name]);
    const cards = await cardsFrom(lan.host('laptop'), await smallImage(folder), folder, [
      ...options,
      // These boards have no Podman, and no mirror to install it from.
      '--unconfirmed',
      '--seed',
      join(folder, 'seed'),
    ]);
    return await Promise.all(
      cards.map(async (card) => {
        const reading = readSeed(await seedOn(card));
        if (reading.kind === 'bad') throw new Error(reading.text);
        return reading.seed;
      }),
    );
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function pendingOn(name: string): Promise<readonly PendingBoard[]> {
  return (await robonetOk<{ readonly pending: readonly PendingBoard[] }>(lan.host(name), ['requests'])).pending;
}

// Not shown: the image itself, which `npm run test:images` boots, and network settings in the seed. A board is pending only if its invitation is unusable.
test('PHYS-01 a board joins by itself, the mesh of its invitation and no other, and keeps no invitation', async () => {
  const [seed = {}, other = {}] = await seedsOfBatch(['attic-pi', 'barn-pi']);
  const token = seed.invitation ?? '';
  expect([token, other.invitation]).toEqual([expect.stringMatching(/^rnj1\./), expect.stringMatching(/^rnj1\./)]);
  expect(other.invitation).not.toBe(token);
  const startedAt = performance.now();
  copied = seedText(seed);
  const board = await plugIn('attic', copied);
  await waitForMembers(lan.host('laptop'), ['laptop', 'attic-pi'], lan.evidence, WITHIN_MS);
  record({
    useCase: 'PHYS-01',
    what: 'from power-on to a member',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: WITHIN_MS,
  });
  expect(await board.readFile(SEED_PATH)).not.toContain(token.slice(5, 40));
  await waitFor(
    'the invitation is destroyed',
    { withinMs: 10_000, evidence: lan.evidence },
    async () => !board.has('/var/lib/robonet/seed-wish'),
  );
  expect(
    await board
      .check(['grep', '-rlF', token.slice(5, 40), '/var/lib/robonet', '/etc', '/run/robonet'], {})
      .catch(() => ''),
  ).toBe('');
  expect(await board.check(['hostname'])).toBe('attic-pi\n');
  expect(await board.readFile('/root/.ssh/authorized_keys')).toBe(`${ssh_key[0] ?? ''}\n`);
  expect((await robonetOk<{ readonly signs: string }>(lan.host('laptop'), ['blink', 'attic-pi'])).signs).toContain(
    'its screen shows a message',
  );
  expect(await board.readFile('/run/robonet/issue')).toContain('HERE I AM');
  expect((await statusOf(lan.host('neighbour'))).nodes).toHaveLength(1);
  // The other card starts nowhere, as in a machine of another kind: the mesh says so for it.
  expect(await robonetOk(lan.host('laptop'), ['requests'])).toMatchObject({ cards: [{ name: 'barn-pi' }] });
  expect(await lan.host('laptop').check(['robonet', 'requests'])).toMatch(
    /barn-pi {2}boots only a 64-bit PC.*another kind of machine/,
  );
});

test("PHYS-01 a board with a revoked invitation is listed as pending within 60 s, with the reason, its hardware and its console's phrase", async () => {
  const { token, tokenId } = await robonetOk<{ readonly token: string; readonly tokenId: string }>(lan.host('laptop'), [
    'invite',
  ]);
  await robonetOk(lan.host('laptop'), ['invite', 'revoke', tokenId]);
  const startedAt = performance.now();
  const board = await plugIn('shed', seedText({ name: 'shed-pi', invitation: token, ssh_key }));
  const row = await waitFor('the laptop lists it', { withinMs: WITHIN_MS, evidence: lan.evidence }, async () => {
    const { requests } = await statusOf(lan.host('laptop'));
    return requests.find(({ name }) => name === 'shed-pi');
  });
  record({
    useCase: 'PHYS-01',
    what: 'from power-on to pending',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: WITHIN_MS,
  });
  const console = await board.readFile('/run/robonet/issue');
  expect(console).toContain(`roboNet  shed-pi  ${row.value.fingerprint}`);
  expect(console).toContain('PENDING  its invitation is unusable');
  const { value: seen } = await waitFor(
    'it says that it waits',
    { withinMs: WITHIN_MS, evidence: lan.evidence },
    async () =>
      (await scan(lan.host('laptop'))).hosts.find(
        ({ name, because }) => name === 'shed-pi' && because.startsWith('waits for approval'),
      ),
  );
  expect(seen).toMatchObject({ standing: 'pending', mac: board.card.mac });
  expect(seen.because).toContain(row.value.fingerprint);
  expect(seen.because).toContain('its invitation is unusable');
  const refusals = (await eventsOf(lan.host('laptop'))).filter(({ text }) =>
    text.includes(`invitation ${tokenId} has been revoked`),
  );
  expect(refusals).not.toEqual([]);
  expect(seen.because).toMatch(/Raspberry Pi 4.*, [\d.]+ GiB, ([0-9a-f]{2}:){5}/);
  await robonetOk(lan.host('laptop'), ['approve', row.value.fingerprint]);
  await waitForMembers(lan.host('laptop'), ['laptop', 'attic-pi', 'shed-pi'], lan.evidence);
});

test('PHYS-01 a board with a typo in its seed says so everywhere, joins nothing, and joins when it is corrected', async () => {
  const token = await invite(lan.host('laptop'));
  const wrong = `name: cellar-pi\n\ninvitaton: ${token}\nssh_key: ${ssh_key[0] ?? ''}\n`;
  const board = await plugIn('cellar', wrong);
  const complaint = "seed error, line 3: unknown setting 'invitaton'; did you mean invitation?";
  const told = await waitFor('the laptop tells why', { withinMs: WITHIN_MS, evidence: lan.evidence }, async () =>
    (await pendingOn('laptop')).find(({ reason }) => reason === complaint),
  );
  expect(told.value).toMatchObject({
    name: 'cellar-pi',
    address: board.address,
    model: expect.stringContaining('Raspberry Pi 4') as string,
  });
  expect([told.value.mac, told.value.memoryBytes]).toEqual([
    expect.stringMatching(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/),
    expect.any(Number),
  ]);
  expect(await board.readFile('/run/robonet/issue')).toMatch(
    new RegExp(`${told.value.fingerprint}\\nPENDING  seed error, line 3`),
  );
  const row = (await scan(lan.host('laptop'))).hosts.find(({ address }) => address === board.address);
  expect(row).toMatchObject({ standing: 'pending' });
  expect(row?.because).toContain(complaint);
  expect((await robonet<{ readonly state: string }>(board, ['status'])).document.state).toBe('unjoined');
  expect(await board.readFile(SEED_PATH)).toBe(wrong);
  const note = () => board.check(['sh', '-c', 'cat /boot/firmware/robonet-status.txt || true']);
  await waitFor('the card has the reason', { withinMs: WITHIN_MS }, async () => (await note()).includes(complaint));
  await board.writeFile(SEED_PATH, wrong.replace('invitaton', 'invitation'));
  await board.reboot();
  await waitForMembers(lan.host('laptop'), ['laptop', 'attic-pi', 'shed-pi', 'cellar-pi'], lan.evidence);
  await expectHealthy([lan.host('laptop')], ['laptop', 'attic-pi', 'shed-pi', 'cellar-pi']);
  await waitFor('the reason is removed', { withinMs: WITHIN_MS }, async () => (await note()) === '');
});

test('PHYS-01 a board with a full card, and one that gets no address from the network, say so on their screens and on the LAN', async () => {
  const first = await invite(lan.host('laptop'));
  const second = await invite(lan.host('laptop'));
  const [full, alone] = await Promise.all([
    plugIn('full', seedText({ name: 'full-pi', invitation: first, ssh_key }), {
      ext4: { path: '/var/lib/robonet', bytes: 8 * 1024 * 1024 },
      off: true,
    }),
    plugIn('alone', seedText({ name: 'alone-pi', invitation: second, ssh_key }), { selfGiven: true }),
  ]);
  full.ext4.fillUp();
  await full.powerOn();
  for (const [board, name, complaint] of [
    [full, 'full-pi', 'its agent cannot run: the disk is full'],
    [alone, 'alone-pi', 'it got no DHCP address, so only link-local machines can reach it'],
  ] as const) {
    const told = await waitFor(
      `the laptop tells about ${name}`,
      { withinMs: WITHIN_MS, evidence: lan.evidence },
      async () =>
        (await pendingOn('laptop')).find((row) => row.name === name && row.reason?.startsWith(complaint) === true),
    );
    expect(told.value).toMatchObject({
      address: board.address,
      model: expect.stringContaining('Raspberry Pi 4') as string,
    });
    expect(await board.readFile('/run/robonet/issue')).toContain(`PENDING  ${complaint}`);
  }
  // The only copy of what could not be kept stays on the card, and is good for the next start.
  expect(await full.readFile(SEED_PATH)).toContain(first);
  full.ext4.makeRoom();
  await full.reboot();
  await waitForMembers(lan.host('laptop'), ['laptop', 'attic-pi', 'shed-pi', 'cellar-pi', 'full-pi'], lan.evidence);
});

test('PHYS-07 a card copied before its first start makes a second machine, not a second self: it is told, named and kept waiting', async () => {
  const twin = await plugIn('twin', copied);
  const told = await waitFor(
    'the laptop sees the second machine',
    { withinMs: WITHIN_MS, evidence: lan.evidence },
    async () =>
      (await statusOf(lan.host('laptop'))).requests.find(({ address }) => address.startsWith(`${twin.address}:`)),
  );
  const attic = (await statusOf(lan.host('laptop'))).nodes.find(({ name }) => name === 'attic-pi');
  expect(told.value.fingerprint).not.toBe(attic?.fingerprint);
  expect(await twin.readFile('/run/robonet/issue')).toContain('PENDING  its invitation is unusable');
  const reused = (await eventsOf(lan.host('laptop'))).find(({ code }) => code === 'TOKEN_REUSED');
  expect(reused?.text).toContain(told.value.fingerprint);
});

test('PHYS-01 a foreign mesh answers first, at the address in the invitation: the board says so, and finds its own by multicast', async () => {
  const own = lan.host('neighbour');
  const foreign = lan.host('laptop');
  const seed = seedText({ name: 'late-pi', invitation: await invite(own), ssh_key });
  await giveAddressAway(own, foreign, '10.77.0.241');
  const board = await plugIn('late', seed);
  await waitFor('its screen shows a message', { withinMs: WITHIN_MS, evidence: lan.evidence }, async () =>
    FOREIGN_ANSWERED.test(await board.readFile('/run/robonet/issue')),
  );
  await own.replug();
  await waitForMembers(own, ['neighbour', 'late-pi'], lan.evidence, WITHIN_MS);
  const { nodes, requests } = await statusOf(foreign);
  expect([...nodes, ...requests].map(({ name }) => name)).not.toContain('late-pi');
});
