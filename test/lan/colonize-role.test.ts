/** The colonize role on nodes that have only the agent: one command, a blank machine, and a holder that fails. */
import { appendFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { robonetOk } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { podmanPackages } from './stage/podman-packages.ts';
import { laptopPrograms } from './stage/programs.ts';
import { asAdmin } from './stage/provisioning.ts';

const SLOW = { timeoutMs: 240_000 };

const lan = useLan(() => [
  { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
  { name: 'attic', kind: 'booted' },
  { name: 'shed' },
]);

const roleOf = async () => (await robonetOk(lan.host('laptop'), ['colonize'])).role;
const until = (what, check) =>
  waitFor(what, { withinMs: 420_000, evidence: async () => JSON.stringify(await roleOf()) }, async () =>
    check(await roleOf()),
  );

test('the role moves to a voter, which gives a blank machine Podman and admits it', async () => {
  const [laptop, attic, shed] = ['laptop', 'attic', 'shed'].map((name) => lan.host(name));
  await laptop.check(['provision', '--found', 'home', asAdmin(attic), asAdmin(shed), '--accept-new', '--yes'], SLOW);
  const first = await attic.check(['robonet', 'colonize', 'on', '--json', '--', '--policy', 'never'], SLOW);
  const { role } = JSON.parse(first);
  expect(role).toMatchObject({ holder: 'attic', architectures: ['arm64', 'x64'] });

  const options = ['--user', 'admin', '--every', '5s'];
  expect(await laptop.check(['robonet', 'colonize', 'on', '--on', 'shed', '--', ...options], SLOW)).toContain(
    role.publicKey.split(' ')[1],
  );
  const { publicKey } = await roleOf();
  expect(await roleOf()).toMatchObject({ holder: 'shed', standbys: ['attic'], architectures: ['arm64', 'x64'] });
  await shed.powerCut();
  await until('attic has taken over', ({ holder }) => holder === 'attic');

  const keys = '/home/admin/.ssh/authorized_keys';
  const imager = (root) => appendFile(root + keys, `\n${publicKey}\n`);
  const porch = await lan.lab.addHost({ name: 'porch', kind: 'booted', alterations: [await podmanPackages(), imager] });
  // The laptop is tried too, and refuses the key.
  const outcomeIn = ({ reports }) =>
    reports.find((line) => line.includes(porch.address) && /is a member|RN-/.test(line));
  expect((await until('porch was provisioned', outcomeIn)).value).toContain('is a member');
  expect(await robonetOk(laptop, ['node', 'porch'])).toMatchObject({ access: { admission: 'verified' } });
  // Only a confirmed node installs it unasked.
  await until('porch has Podman', () => porch.has('/usr/bin/podman'));
  expect((await porch.check(['cat', keys])).match(/^ssh-.*/gm)).toEqual([expect.not.stringContaining(publicKey)]);

  await laptop.check(['robonet', 'colonize', 'off']);
  await until('no node provisions', async () => (await robonetOk(laptop, ['colonize'])).nodes.length === 0);
}, 900_000);
