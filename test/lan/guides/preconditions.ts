/** What several guides assume that their reader has. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { debianImages } from '../lab/debian-images.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { nodesOf } from '../stage/documents.ts';
import { blankMachine, HOME, IMAGE, NODES, READERS_NODE, USER } from './default-mesh.ts';
import type { Reader } from './reader.ts';

const EXAMPLES = join(import.meta.dirname, '../../../docs/examples');
const MINISIGN = '/usr/bin/minisign';
const WITHIN_MS = 120_000;

/** The Compose file of a web server with one volume at `/data`. */
export function composeFile({ volume = 'data', port = 8080, image = IMAGE } = {}): string {
  const web = { image, restart: 'always', ports: [`${port}:8080`], volumes: [`${volume}:/data`] };
  return JSON.stringify({ services: { web }, volumes: { [volume]: {} } });
}

/** The reader deploys it from a folder of that name. */
export async function deployApp(
  reader: Reader,
  name: string,
  options?: Parameters<typeof composeFile>[0],
): Promise<void> {
  await reader.write(`${name}/compose.yaml`, composeFile(options));
  await reader.run(`robonet app up ~/${name}`);
}

export async function copyExample(reader: Reader, name: string, folder = name): Promise<void> {
  cpSync(join(EXAMPLES, name), reader.computer.path(`${HOME}/${folder}`), { recursive: true });
  await reader.computer.check(['chown', '-R', `${USER}:`, HOME]);
}

/** The lab has no registry, so the mesh gets the image directly. */
export async function pushImage(reader: Reader, kind: 'nginx' | 'postgres' | 'miniflux', name: string): Promise<void> {
  await reader.admin(`robonet image push - ${name}`, readFileSync((await debianImages())[kind]));
}

export async function pushTinyImage(reader: Reader, name: string, text: string): Promise<void> {
  await reader.admin('robonet image push -', await tinyImage({ name, text }));
}

/** The images of docs/examples/feeds, for `REGISTRY=localhost`. */
export async function pushFeedsImages(reader: Reader): Promise<void> {
  await pushImage(reader, 'postgres', 'localhost/library/postgres:17-alpine');
  await pushImage(reader, 'miniflux', 'localhost/miniflux/miniflux:latest');
}

export async function onEachNode(reader: Reader, script: string): Promise<void> {
  for (const node of NODES) await reader.root(node, script);
}

/** Copies minisign, and the library that a host lacks for it, to the reader's computer. */
export function installMinisign({ computer }: Reader): void {
  const library = /\/\S+\/libsodium\S+/.exec(execFileSync('ldd', [MINISIGN], { encoding: 'utf8' }))![0];
  for (const file of [MINISIGN, library]) cpSync(file, computer.path(file), { dereference: true });
}

/** Stands in for a program of the guide's reader, which the guide only names. */
export async function installProgram(reader: Reader, name: string, script: string): Promise<void> {
  for (const node of NODES) await reader.host(node).writeFile(`/usr/local/bin/${name}`, `#!/bin/sh\n${script}\n`);
  await onEachNode(reader, `chmod 755 /usr/local/bin/${name}`);
}

/** Starts a command that needs a person on a node without a key, and returns the id of its request. */
export async function waitingRequest(
  reader: Reader,
  command = 'robonet drill --yes',
  host = reader.host('shed'),
): Promise<string> {
  const printed = await reader.background(command, host);
  const look = () => /robonet approve ([0-9a-f]{8})/.exec(printed())?.[1];
  return (await waitFor('a request waits', { withinMs: WITHIN_MS, evidence: printed }, look)).value;
}

export async function addOperator(reader: Reader, name: string, role: string): Promise<void> {
  const key = await reader.admin(`ROBONET_OPERATOR_KEY=${name}.key robonet operator key`);
  await reader.admin(`robonet operator add ${name} '${key}' --role ${role} --yes`);
}

export async function cutPower(reader: Reader, host: string, name = host): Promise<void> {
  await reader.host(host).powerCut();
  await waitFor(`${name} is down`, { withinMs: WITHIN_MS }, async () =>
    (await nodesOf(reader.host(READERS_NODE))).some((node) => node.name === name && node.liveness === 'down'),
  );
}

/** The same machine boots from a new card. */
export async function replaceCard(reader: Reader, node: string, hostName: string): Promise<Host> {
  const { lab } = reader;
  const old = reader.host(node);
  await cutPower(reader, node);
  lab.hosts.splice(lab.hosts.indexOf(old), 1);
  await old.remove();
  const host = await lab.addHost(blankMachine(reader.host('laptop'), { name: hostName, kind: 'full', off: true }));
  host.description = { ...host.description, address: old.address, cards: old.description.cards };
  await host.powerOn();
  await reader.run('rm -f ~/.ssh/known_hosts');
  return host;
}

/** Starts a node again after a command has shut it down or rebooted it. */
export async function bootAgain(reader: Reader, name: string): Promise<void> {
  const host = reader.host(name);
  if ((await host.followDown(WITHIN_MS)) === 'off') await host.powerOn();
  await reader.until(`robonet run --on ${name} -- true`);
}

/** Without an admin's key, the first backup creates no recovery key. The guide says to create it beforehand. */
export async function createRecoveryKey(reader: Reader): Promise<void> {
  if (reader.seat === 'node') await reader.run('robonet backup key');
}

export const RECOVERY_KEY = '~/.config/robonet/recovery-*.key';
export const SCHEDULE_BACKUP = 'robonet backup run /mnt/usb/backup --on attic --every 1d';
