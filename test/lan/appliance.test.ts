/**
 * The appliance: two machines watch one LAN. What appears there becomes a member once, whoever sees it first; what refuses is left in peace, also after an
 * appliance was started again; what a person took out stays out. One of them is a program at a terminal, the other a node with the colonize role.
 */
import { expect, test } from 'vitest';
import { readMemory } from '#provisioner/watch/memory-file.ts';
import type { RunningCommand } from './lab/command.ts';
import { pretendMachine } from './lab/host/alterations.ts';
import type { Host } from './lab/host/host.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { parseLines, robonetOk } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { laptopPrograms } from './stage/programs.ts';
import { asAdmin, provision } from './stage/provisioning.ts';

interface WatchEvent {
  readonly event: string;
  readonly name: string | null;
  readonly address: string | null;
  readonly text: string;
  readonly outcome: { readonly result: string } | null;
}

const lan = useLan(
  () => [
    { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
    { name: 'shelf', kind: 'booted', maker: 'intel', ownsKey: true, programs: laptopPrograms() },
  ],
  async () => {
    await found(lan.host('laptop'));
    await robonetOk(lan.host('shelf'), ['agent', 'install']);
    await adopt(lan.host('laptop'), [lan.host('shelf')]);
  },
);

const OPTIONS = [
  '--policy',
  'known-vendor',
  '--maker',
  'Raspberry Pi',
  '--user',
  'admin',
  '--accept-new',
  '--every',
  '1s',
  '--json',
];
const SERVICE = 'robonet-colonize.service';

function watch(host: Host): Promise<RunningCommand> {
  return host.start(['provision', '--watch', ...OPTIONS], { timeoutMs: 170_000 });
}

/** What the service says, as the journal has it. */
async function watchAsService(host: Host, ...words: readonly string[]): Promise<RunningCommand> {
  await host.check(['robonet', 'colonize', 'on', '--', ...OPTIONS, ...words], { timeoutMs: 120_000 });
  return host.start(['journalctl', '--follow', '--lines=all', '--output=cat', `--unit=${SERVICE}`], {
    timeoutMs: 170_000,
  });
}

const told = (appliance: RunningCommand, host: Host): readonly WatchEvent[] =>
  parseLines<WatchEvent>(appliance.stdout()).filter(({ address }) => address === host.address);

const logins = async (host: Host): Promise<number> =>
  (await host.authLog()).split('\n').filter((line) => line.includes('Accepted publickey')).length;

async function waitForRoleAt(...names: readonly string[]): Promise<void> {
  await waitFor(
    `the laptop sees the role at [${names.join()}]`,
    { withinMs: 60_000, evidence: lan.evidence },
    async () => {
      const { nodes } = await robonetOk<{ readonly nodes: readonly string[] }>(lan.host('laptop'), ['colonize']);
      return nodes.join() === names.join();
    },
  );
}

test('the role is not taken with options that cannot work, and nothing is left of the attempt', async () => {
  const shelf = lan.host('shelf');
  const { code, stderr } = await shelf.run(['robonet', 'colonize', 'on', '--', '--policy', 'invited']);
  expect([code, stderr]).toEqual([1, expect.stringContaining('needs at least one host')]);
  expect(await robonetOk(shelf, ['colonize'])).toMatchObject({ nodes: [], here: 'off', options: null });
});

test('a new machine becomes a member once, of two appliances; one that refuses is not asked again, one that was taken out stays out', async () => {
  const laptop = lan.host('laptop');
  const shelf = lan.host('shelf');
  const appliances = [await watch(laptop), await watchAsService(shelf, '--via', asAdmin(laptop))];
  const evidence = async (): Promise<string> =>
    `${appliances.map((each) => `${each.stdout()}${each.stderr()}`).join('\n--\n')}\n${await lan.evidence()}`;
  const joined = (): readonly WatchEvent[] =>
    appliances.flatMap((each) => told(each, attic!)).filter(({ outcome }) => outcome?.result === 'joined');
  const startedAt = performance.now();
  const [attic, old, office] = await lan.lab.addHosts([
    { name: 'attic' },
    { name: 'old', alterations: [pretendMachine('armv6l')] },
    { name: 'office', maker: 'hewlett-packard' },
  ]);
  await waitForMembers(laptop, ['laptop', 'shelf', 'attic'], evidence);
  record({
    useCase: 'Appliance',
    what: 'from power-on of a blank machine to a member',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: 60_000,
  });
  await waitFor('both have seen everything', { withinMs: 60_000, evidence }, async () => {
    for (const each of appliances)
      if (told(each, old!).every(({ event }) => event !== 'refused') || told(each, office!).length === 0)
        throw new Error('not yet');
    if (joined().length === 0) throw new Error('nobody has made a member of it yet');
    if (readMemory(laptop.path('/root/.local/share/robonet/watch.json'))?.get(attic!.card.mac)?.wasMember !== true)
      throw new Error('the laptop does not know it yet');
    return true;
  });
  for (const each of appliances) {
    expect(told(each, old!).at(-1)?.text).toContain('armv6l');
    expect(told(each, office!)).toMatchObject([{ event: 'left', text: 'it is made by HP' }]);
  }
  expect([await logins(old!), await logins(office!)]).toEqual([2, 0]);

  await waitForRoleAt('shelf');
  expect(await laptop.check(['robonet', 'nodes'])).toMatch(/shelf .* member, colonize/);
  expect(await shelf.check(['robonet', 'colonize'])).toContain('it is made by HP');

  // The mesh is told what runs, not what was wished for.
  await shelf.check(['systemctl', 'stop', SERVICE]);
  await waitForRoleAt();
  expect(await robonetOk(shelf, ['colonize'])).toMatchObject({ here: 'failing' });
  for (const each of appliances) each.child.kill('SIGTERM');
  await Promise.all(appliances.map(({ ended }) => ended));
  expect(joined()).toHaveLength(1);
  expect(await robonetOk(laptop, ['node', attic!.name])).toMatchObject({ access: { admission: 'unattended' } });
  await shelf.reboot();
  await waitForRoleAt('shelf');
  await robonetOk(shelf, ['colonize', 'off']);
  await waitForRoleAt();
  expect(await shelf.check(['find', '/etc', '-name', 'robonet-colonize*'])).toBe('');

  expect((await provision(laptop, ['--undo', asAdmin(attic!), '--yes'])).result.code).toBe(0);
  const before = await logins(attic!);
  const again = await watch(laptop);
  await waitFor(
    'the appliance has looked again',
    { withinMs: 60_000, evidence: async () => again.stdout() + again.stderr() },
    async () => {
      if (told(again, attic!).length === 0 || told(again, old!).length === 0) throw new Error('not yet');
      return true;
    },
  );
  expect(told(again, attic!).at(-1)?.text).toContain('was removed from the mesh');
  expect(told(again, old!).at(-1)?.text).toContain('it refused');
  expect([await logins(old!), await logins(attic!)]).toEqual([2, before]);
  again.child.kill('SIGTERM');
  await again.ended;
});
