/** A laptop, the example app, and a NAS with a registry, sshd and S3: what a test of a whole restore needs. */
import { readFileSync } from 'node:fs';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { labPasswords } from '../lab/base-tree.ts';
import { debianImages } from '../lab/debian-images.ts';
import type { Host } from '../lab/host/host.ts';
import type { HostOptions } from '../lab/lab.ts';
import { waitFor } from '../lab/wait-for.ts';
import { laptopPrograms } from './programs.ts';
import { asPi, passwordFile } from './provisioning.ts';
import { startRegistry } from './registry.ts';

export const CATEGORIES = 'curl -fsS -m 5 -u admin:hunter22 http://feeds.local/v1/categories';
const CLIENTS = { rclone: '/usr/bin/rclone', restic: '/usr/bin/restic' };

/** Debian's rclone has no `serve s3`. The first call needs the network, so it must come from outside the lab. */
export const s3Server = (): string => condaProgram('rclone=1.73', 'rclone');

export const blankNode = (name: string): HostOptions => ({ name, kind: 'full', programs: CLIENTS });

export const siteHosts = (): HostOptions[] => [
  { name: 'laptop', ownsKey: true, programs: { ...laptopPrograms(), ...CLIENTS } },
  {
    name: 'nas',
    kind: 'full',
    smallDisks: [{ path: '/srv/small', size: '64k' }],
    programs: { 'docker-registry': '/usr/bin/docker-registry', rclone: s3Server() },
  },
];

/** Runs in root's home, and returns both output streams. */
export async function sh(host: Host, script: string, stdin?: string | Uint8Array): Promise<string> {
  const options = { timeoutMs: 900_000, ...(stdin !== undefined && { stdin }) };
  return (await host.check(['bash', '-eo', 'pipefail', '-c', `exec 2>&1; cd /root; ${script}`], options)).trim();
}

export async function eventually(host: Host, script: string): Promise<string> {
  return (
    await waitFor(script, { withinMs: 300_000, everyMs: 1_000 }, async () => [await sh(host, script)])
  ).value.join();
}

/** Gives each client the file s3.env. */
export async function startS3(nas: Host, clients: readonly Host[]): Promise<void> {
  await sh(
    nas,
    'mkdir -p /srv/s3/bucket; systemd-run --unit=s3 rclone serve s3 /srv/s3 --addr :9000 --auth-key backupkey,backupsecret',
  );
  await eventually(nas, 'curl -s http://127.0.0.1:9000/');
  const variables = [
    'ACCESS_KEY_ID=backupkey',
    'SECRET_ACCESS_KEY=backupsecret',
    `ENDPOINT_URL=http://${nas.address}:9000`,
  ];
  for (const client of clients)
    await client.writeFile('/root/s3.env', variables.map((each) => `export AWS_${each}\n`).join(''));
}

/** Through the account `pi`, whose sudo asks for its password. */
export async function provision(laptop: Host, mesh: string, nodes: readonly Host[]): Promise<void> {
  const password = await passwordFile(laptop, '.password', labPasswords.pi);
  await sh(
    laptop,
    `provision --found ${mesh} ${nodes.map(asPi).join(' ')} --password-file ${password} --accept-new --yes`,
  );
}

/** Leaves the category "Before the fire" in it. */
export async function deployExample(laptop: Host, nas: Host): Promise<void> {
  const [registry, images] = await Promise.all([startRegistry(nas), debianImages()]);
  await registry.push(readFileSync(images.miniflux), 'miniflux/miniflux:latest');
  await registry.push(readFileSync(images.postgres), 'library/postgres:17-alpine');
  await sh(laptop, 'mkdir feeds; cat >feeds/compose.yaml', readFileSync('docs/examples/feeds/compose.yaml'));
  await laptop.writeFile(
    '/root/feeds/.env',
    `REGISTRY=${registry.address}\nDB_PASSWORD=hunter11\nADMIN_PASSWORD=hunter22\n`,
  );
  await sh(laptop, `robonet config set images.insecure ${registry.address}; robonet app up feeds --yes`);
  await eventually(nas, CATEGORIES);
  await sh(nas, `${CATEGORIES} -d '{"title":"Before the fire"}'`);
}

/** Only recovery.key and the laptop's SSH key for new machines are left, and the registry is off. */
export async function destroy(laptop: Host, nas: Host, nodes: readonly Host[]): Promise<void> {
  const key = await sh(laptop, 'cat .config/robonet/recovery-*.key');
  for (const node of nodes) await node.powerCut();
  await sh(nas, 'systemctl stop registry');
  await sh(laptop, 'rm -rf ./* .config .local .ssh/known_hosts; cat >recovery.key', key);
}
