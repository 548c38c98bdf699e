/** Adds a remote device, and opens what whoever takes its card can open. */
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { features } from '#agent/features.ts';
import { decryptText } from '#agent/lib/secrets/data-cipher.ts';
import { unseal } from '#agent/lib/secrets/envelope.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { audienceOf } from '#agent/platform/store/audiences.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { SimMachine } from './machine.ts';
import { now } from './os/time.ts';
import type { Site } from '#test/sim/sites.ts';
import type { World } from './world.ts';

/** Runs in the machine's agent with a feature's platform, as a modified agent could. */
export function inFeature(machine: SimMachine, name: string, work: (platform) => unknown) {
  return machine.inAgent(({ host }) => work(host.platformFor(features.find((feature) => feature.name === name)!)));
}

export async function joinAsRemote(world: World, machine: SimMachine): Promise<SimMachine> {
  const token = (await world.must('invite --remote')).trim().split('\n').at(-1);
  await machine.api('join', { mode: 'token', token });
  const isReady = ({ name, access, capabilities }) =>
    name === machine.name && access.remote && capabilities?.skills.includes(CONTAINERS_SKILL);
  const sees = (each: SimMachine) => inFeature(each, 'members', ({ members }) => members.list().some(isReady));
  for (const each of [world.machines[0], machine]) assert(await world.until(() => sees(each)), 'it has not joined');
  return machine;
}

/** In a mesh of two, where the one forwarded port leads to the member that does not vote. */
export async function addRelayedDevice(world: World) {
  const { sites } = world.network;
  const { host, port } = sites.forward(world.machines[1]);
  await world.must(`config set public_addresses ${host}:${port} --yes`);
  const device = await world.addMachine();
  const site = sites.add([device]);
  await joinAsRemote(world, device);
  assert(await world.until(async () => (await world.must('nodes')).includes('via b'), 60_000, 5_000));
  return { device, site };
}

/** The link is down 10 s in every 30, until the returned function is called. */
export function interruptRegularly(site: Site): () => void {
  const startedAt = now();
  const timer = setInterval(() => {
    site.isUp = (now() - startedAt) % 30_000 < 20_000;
  }, 1_000);
  return () => clearInterval(timer);
}

function* filesUnder(folder: string): Iterable<Buffer> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) yield* filesUnder(join(folder, entry.name));
    else if (entry.isFile()) yield readFileSync(join(folder, entry.name));
  }
}

/** Every secret and share in its copy of the store, tried with its key. */
function openedSecrets({ store, directory }, prefix = 'approved/'): string[] {
  const path = join(directory, 'node.key');
  if (!existsSync(path)) return [];
  const key = createPrivateKey(readFileSync(path));
  return store.local.list(prefix).entries.flatMap(({ key: entry, value }) => {
    const name = entry.slice(prefix.length);
    const shares = store.local.list(`trusted/shares/${name}/`).entries.map((share) => ({ ...value, ...share.value }));
    return [value, ...shares].flatMap((envelope) => unseal(name, envelope, key) ?? []);
  });
}

/** Returns what the data keys of apps decrypt among the base64 in a text. */
function decryptedWith(keys: readonly string[], text: string): string[] {
  const ciphertexts = text.match(/[A-Za-z\d+/]{40,}={0,2}/g) ?? [];
  return ciphertexts.flatMap((each) =>
    keys.flatMap((key) => {
      try {
        return decodings(decryptText(key, each));
      } catch {
        return [];
      }
    }),
  );
}

/** Also what its base64 stands for, to any depth. */
function decodings(text: string): string[] {
  const inner = text.match(/[A-Za-z\d+/]{20,}/g) ?? [];
  return [text, ...inner.flatMap((part) => decodings(Buffer.from(part, 'base64').toString('latin1')))];
}

/** The store's values that the keys on its disk decrypt. */
function decryptedValues({ node }): string[] {
  const isOnDisk = (key: string): boolean =>
    !isRemote(node.ownStatus().self) || node.keys.keptScopes().includes(audienceOf(key)?.scope);
  const { entries } = node.store.local.list('');
  return entries.filter(({ key }) => isOnDisk(key)).map(({ value }) => Buffer.from(value).toString('latin1'));
}

/** The texts that the machine's files, volumes and keys give away. */
export function readableTexts(machine: SimMachine): Promise<string[]> {
  return inFeature(machine, 'secrets', (platform) => {
    const files = [...filesUnder(platform.stateDirectory)];
    const volumes = [...machine.disk.medium.trees.values()].flatMap((tree) => [...tree.volumes.values()]);
    const opened = [...openedSecrets(platform), ...decryptedValues(platform)];
    const texts = [...files.map((bytes) => bytes.toString('latin1')), ...opened];
    const dataKeys = openedSecrets(platform, 'trusted/data-keys/');
    return [
      ...texts.flatMap(decodings),
      ...texts.flatMap((text) => decryptedWith(dataKeys, text)),
      ...files.map((bytes) => bytes.toString('hex')),
      ...volumes.flatMap((volume) => [...volume.values()]),
    ];
  });
}

/** The names of the planted texts that the machine gives away. */
export async function revealedBy(machine: SimMachine, planted: Record<string, string>): Promise<string[]> {
  const texts = await readableTexts(machine);
  return Object.keys(planted).filter((name) => texts.some((text) => text.includes(planted[name])));
}
