import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { isThere } from '#scripts/toolchain/needs.mjs';
import { loadInventory } from './load-inventory.ts';

const root = mkdtempSync(join(tmpdir(), 'inventory-'));
afterAll(() => rmSync(root, { recursive: true }));

function site(hosts: string | Buffer, beside: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(root, 'site-'));
  for (const [name, text] of Object.entries({ hosts, ...beside })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return join(folder, 'hosts');
}

const ini = `; the garden
lone.local:2200
[pis]
pi[08:12:2] port=8080 note="a # b"  # comment
shed ansible_host=10.0.0.5 ansible_user='shed'
rack-[a:b]-[1:2]:2222
[fd00::1]:2201
[printers]
shed
pi10
[garden:children]
pis
[garden:vars]
ansible_user = garden
ansible_port=23
[pis:vars]
ansible_user="pi"
[printers:vars]
ansible_user=lp
ansible_port=24
[all:vars]
ansible_user=everyone
ansible_ssh_common_args='-o StrictHostKeyChecking=no'
`;
const yaml = `all:
  vars: &base {ansible_user: everyone, packages: [a, b]}
  children:
    pis:
      vars: {ansible_user: pi, ansible_group_priority: 5, port: 80}
      hosts:
        pi[08:10]:
        shed: {<<: *base, ansible_host: 10.0.0.5, shelf: 2}
    printers:
printers:
  vars: {ansible_user: lp, ansible_port: "24"}
  hosts:
    pi10:
    10.0.1.[1:2]:2222:
empty:
`;

it.skipIf(!isThere('ansible-inventory')).each([
  ['INI', ini],
  ['YAML', yaml],
])(
  'reads %s as ansible-inventory does',
  (_name, text) => {
    const file = site(text, {
      'group_vars/printers/main.yml': 'ansible_port: 25\n',
      'host_vars/pi08.yaml': 'ansible_host: 10.0.0.8\n',
    });
    const env = { ...process.env, HOME: root, LC_ALL: 'C.UTF-8' };
    const listed = JSON.parse(execFileSync('ansible-inventory', ['-i', file, '--list'], { encoding: 'utf8', env }));
    const expected = Object.entries<Record<string, string>>(listed._meta.hostvars).map(
      ([name, vars]) =>
        `${name} ${vars['ansible_user']}@${vars['ansible_host'] ?? name}:${vars['ansible_port'] ?? null}`,
    );
    expect(
      loadInventory(file)
        .map(({ label, user, host, port }) => `${label} ${user}@${host}:${port}`)
        .sort(),
    ).toEqual(expected.sort());
  },
  60_000,
);

it('every example of the guide names the same hosts', () => {
  const examples = [
    ...readFileSync(join(import.meta.dirname, '../../docs/guides/inventories.md'), 'utf8').matchAll(
      /```(?:text|ini|yaml)\n([^`]+)```/g,
    ),
  ];
  expect(examples).toHaveLength(4);
  for (const [, text] of examples)
    expect(loadInventory(site(text!)).map(({ user, host }) => `${user}@${host}`)).toEqual([
      'pi@pi1.local',
      'pi@pi2.local',
      'pi@pi3.local',
      'admin@192.168.1.20',
    ]);
});

it('a list gives its hosts in any encoding and with any line ends', async () => {
  const names = fc.uniqueArray(fc.stringMatching(/^[a-z0-9][a-z0-9.]{0,6}$/), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(
      names,
      fc.constantFrom('', '  ', '- '),
      fc.constantFrom('\n', '\r\n', '\r', ' # x: y\n\n'),
      fc.constantFrom('utf8', 'utf16le'),
      (hosts, start, end, encoding) => {
        const file = site(Buffer.from(`\ufeff${hosts.map((host) => start + host).join(end)}`, encoding));
        expect(loadInventory(file).map(({ host }) => host)).toEqual(hosts);
      },
    ),
    { seed: 1, numRuns: 60 },
  );
});

it('selects hosts and groups, and refuses a misspelt exclusion', () => {
  const labels = (limit: string) => loadInventory(site(ini), limit).map(({ label }) => label);
  expect(labels('garden,&printers,!shed')).toEqual(['pi10']);
  expect(labels('ungrouped,pi0*')).toEqual(['lone.local', 'pi08']);
  expect(() => labels('!shde')).toThrow(/^--limit: "shde" matches no host/);
  expect(loadInventory(site('pi@pi[1:3].local'), '!pi2.local').map(({ host }) => host)).toEqual([
    'pi1.local',
    'pi3.local',
  ]);
});

it('resolves paths and references to variables', () => {
  const file = site(
    'a ansible_host="{{ inventory_hostname }}.{{ lan }}" lan=home ansible_private_key_file=keys/a password_file=~/pw',
  );
  expect(loadInventory(file)).toMatchObject([
    { host: 'a.home', identityFiles: [join(dirname(file), 'keys/a')], passwordFile: join(homedir(), 'pw') },
  ]);
});

it.each([
  ['a ansible_ssh_common_args="-F other"', /:1:3: .*\.ssh\/config/],
  ['a ansible_hots=b', /did you mean "ansible_host"/],
  ['a ansible_host="{{ x | first }}"', /not evaluated/],
  ['a\nb c', /:2:3: expected one host per line/],
  ['[pis]\na\n[pi:vars]\nx=1', /:3:1: there is no group "pi"/],
  ['[a:children]\nb\n[b:children]\na', /:4:1: .*contains itself/],
  ['a[1:999][1:999]', /more than 5000/],
  ['a[9:1]', /lowest first/],
  ['web:\n  hosts:\n    a: {port: 80, role: web}', /:3:9: .*set ansible_port/],
])('refuses %j', (text, message) => {
  expect(() => loadInventory(site(text))).toThrow(message);
});

it.each(['-J pi@gate:2222', '-o ProxyJump=pi@gate:2222 -o StrictHostKeyChecking=no', '-o "ProxyJump pi@gate:2222"'])(
  'passes on the jump host of %s',
  (words) => {
    expect(loadInventory(site(`a ansible_ssh_common_args='${words}'`))).toMatchObject([
      { sshOptions: ['ProxyJump=pi@gate:2222'] },
    ]);
  },
);

it('names the variable file that holds a mistake', () => {
  expect(() => loadInventory(site('a', { 'host_vars/a': '\nansible_port: x' }))).toThrow('host_vars/a:2:15:');
});
