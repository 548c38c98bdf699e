/**
 * One measurement of the plug-in benchmark, run in the lab: `inside.ts HOSTS ansible|INTERVAL`. It times from
 * the power of the blank hosts until all of them are online, verified and confirmed.
 */
import { appendFile } from 'node:fs/promises';
import { ansibleOf } from '#bench/ansible.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetOk, statusOf } from '#test/lan/stage/documents.ts';
import { laptopPrograms, robonetProgram } from '#test/lan/stage/programs.ts';
import { slowLink } from '../slow-link.ts';

interface Role {
  readonly publicKey: string;
  readonly machines: readonly { readonly state: string }[];
}

/** Installs and confirms the hosts, or waits until that has happened. It is called as soon as they have power. */
type Way = () => Promise<void>;

const PATIENCE = { withinMs: 600_000, everyMs: 1_000 };
const [, , count, way = 'ansible'] = process.argv;
const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));

try {
  const laptop = await lab.addHost({ name: 'laptop', maker: 'intel', ownsKey: true, programs: laptopPrograms() });
  const hosts = await lab.addHosts(
    Array.from({ length: Number(count) }, (_, index) => ({ name: `board-${String(index + 1)}` })),
  );
  await laptop.check(['robonet', 'init', 'bench']);
  const install = await (way === 'ansible' ? withAnsible(laptop, hosts) : withColonize(laptop, hosts, way));

  const start = performance.now();
  await Promise.all(hosts.map((host) => host.powerOn().then(() => slowLink(host))));
  await install();
  await waitFor('all hosts are verified members', PATIENCE, async () => {
    const { nodes } = await statusOf(laptop);
    const ready = nodes.filter(
      ({ self, liveness, access }) => !self && liveness === 'up' && access?.admission === 'verified',
    );
    return ready.length === hosts.length;
  });
  process.stdout.write(`${JSON.stringify({ seconds: (performance.now() - start) / 1_000 })}\n`);
} catch (error) {
  process.stderr.write(`${await lab.evidence()}\n`);
  throw error;
} finally {
  await lab.down();
}

/** The hosts get their power just after the role has started, so they usually miss its first scan. */
async function withColonize(laptop: Host, hosts: readonly Host[], interval: string): Promise<Way> {
  const roleOf = async (): Promise<Role> => (await robonetOk<{ role: Role }>(laptop, ['colonize'])).role;
  await Promise.all(hosts.map((host) => host.powerCut()));
  const options = ['--user', 'admin', '--every', interval];
  await laptop.check(['robonet', 'colonize', 'on', '--on', laptop.name, '--', ...options], { timeoutMs: 240_000 });
  const { publicKey } = await roleOf();
  for (const host of hosts) await appendFile(host.path('/home/admin/.ssh/authorized_keys'), `\n${publicKey}\n`);
  return async () => {
    const evidence = async (): Promise<string> => JSON.stringify((await roleOf()).machines);
    await waitFor('all hosts are confirmed', { ...PATIENCE, evidence }, async () => {
      return (await roleOf()).machines.filter(({ state }) => state === 'confirmed').length === hosts.length;
    });
  };
}

/** Ansible gets the hosts' addresses and a confirmed invitation beforehand, and starts when their sshd listens. */
async function withAnsible(laptop: Host, hosts: readonly Host[]): Promise<Way> {
  const ansible = await ansibleOf(laptop, hosts);
  await Promise.all(hosts.map((host) => host.powerCut()));
  const invite = ['invite', '--uses', String(hosts.length)];
  const { token, tokenId } = await robonetOk<{ token: string; tokenId: string }>(laptop, invite);
  await laptop.check(['robonet', 'node', 'confirm', '--invitation', tokenId, '--yes']);
  const script = [
    'gzip -d robonet.gz',
    'sudo install -m 755 robonet /usr/local/bin/robonet',
    'rm robonet',
    'sudo robonet agent install',
    `echo ${token} | sudo robonet join --token-file - --wait 30 --peer ${laptop.address}`,
  ];
  return async () => {
    await ansible('all', 'copy', `src=${robonetProgram()}.gz dest=/home/admin/robonet.gz`);
    await ansible('all', 'shell', script.join(' && '));
  };
}
