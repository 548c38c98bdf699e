import { expect, test } from 'vitest';
import { labPasswords } from '#test/lan/lab/base-tree.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';
import { asAdmin, passwordFile, provision } from '#test/lan/stage/provisioning.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const lan = useLan(
  () => [
    { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
    { name: 'near', kind: 'light' },
    { name: 'far', kind: 'light', programs: { zstd: '/usr/bin/zstd' } },
  ],
  async () => found(lan.host('laptop')),
);

test('a firewall on the laptop is named, with the port to open', async () => {
  const laptop = lan.host('laptop');
  const near = lan.host('near');
  await laptop.check([
    'nft',
    'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c iif != lo tcp dport 7411 reject',
  ]);
  const run = await provision(laptop, [asAdmin(near), '--accept-new']);
  await laptop.check(['nft', 'delete table inet t']);
  expect(run.of(near).error).toMatchObject({
    message: expect.stringContaining('firewall'),
    next: expect.stringContaining('ufw allow 7411'),
  });
});

test('the host behind a ProxyCommand joins by password and is undone, and the one at its HostName is left alone', async () => {
  const laptop = lan.host('laptop');
  const near = lan.host('near');
  const far = lan.host('far');
  await laptop.writeFile(
    '/root/.ssh/config',
    `Host cabin\n HostName ${near.address}\n HostKeyAlias cabin\n User pi\n ProxyCommand ssh -W localhost:22 ${asAdmin(far)}\n`,
  );
  const login = ['cabin', '--accept-new', '--password-file', await passwordFile(laptop, 'password', labPasswords.pi)];
  const installed = () =>
    Promise.all([near, far].map(async (host) => (await host.run(['test', '-e', '/usr/local/bin/robonet'])).code === 0));
  expect(await laptop.check(['provision', ...login, '--dry-run', '--verbose'])).toContain('zstd -dc');
  expect((await provision(laptop, login)).hosts).toMatchObject([{ result: 'joined' }]);
  expect(await installed()).toEqual([false, true]);
  expect((await provision(laptop, ['--undo', ...login])).hosts).toMatchObject([{ result: 'undone' }]);
  expect(await installed()).toEqual([false, false]);
  expect((await laptop.processes()).filter(({ command }) => command.startsWith('ssh '))).toEqual([]);
});

test('a scan finds the hosts, and one without zstd joins', async () => {
  const laptop = lan.host('laptop');
  const near = lan.host('near');
  expect(await laptop.check(['provision', '--scan'])).toMatch(/candidate +near .*Raspberry Pi/);
  expect((await provision(laptop, [asAdmin(near), '--transport', 'builtin'])).of(near).result).toBe('joined');
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));
