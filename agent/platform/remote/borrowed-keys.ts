/** Lets a remote device read encrypted values of the store, with keys that it keeps in memory only. */
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Platform } from '../feature.ts';
import { isRemote } from '../peers/remote.ts';

const BACKUPS = 'backups/';
/** The prefixes whose keys a remote device borrows in advance, so that it can still read them when its link fails. */
const NEEDED_OFFLINE = [BACKUPS, 'kv/data/'];

type Host = Pick<Platform, 'node' | 'members' | 'rpc'>;

/** Returns the node of the main site that a remote device asks for keys. A device keeps its links to the voters. */
export function keySourceOf({ members }: Pick<Platform, 'members'>): NodeView | undefined {
  const voters = members.online().filter((member) => member.voter && !member.self && !isRemote(member));
  return voters.find(({ leader }) => leader) ?? voters[0];
}

/** On a remote device, borrows the key for the values under a prefix if one of them is withheld. */
async function borrowWithheld(host: Host, prefix: string): Promise<void> {
  if (!isRemote(host.members.self())) return;
  const entry = host.node.store.withheld(prefix).at(-1);
  if (entry !== undefined) await borrowKey(host, entry.key);
}

/** On a remote device, borrows the key of the backups' records. Throws if it does not get that key. */
export async function requireBackupKey(host: Host): Promise<void> {
  await borrowWithheld(host, BACKUPS);
  const self = host.members.self();
  if (isRemote(self) && host.node.store.withheld(BACKUPS).length > 0)
    throw new Fault(ERROR_CODE.nodeNotPermitted, 'this remote device may not read the records of backups', {
      next: inTerminal(
        `Run this at the main site, or let an admin run \`robonet node label ${self.name} read-backups=yes\`.`,
      ),
    });
}

/** On a remote device, borrows the keys that it has been granted, now and whenever a value needs another. */
export function borrowInAdvance(platform: Platform): void {
  const { node, members } = platform;
  const wakeOn = [
    ...NEEDED_OFFLINE.map((prefix) => (wake: () => void) => node.store.onChange(prefix, wake)),
    (wake: () => void) => members.onChange(wake),
  ];
  platform.loop('fetching the keys of shared values', { every: MINUTE, startNow: true, wakeOn }, async () => {
    for (const prefix of NEEDED_OFFLINE) await borrowWithheld(platform, prefix).catch(ignoreFault);
  });
}

/** On a remote device, borrows the key for one value. The value stays unreadable if the device may not read it. */
export async function borrowKey(host: Host, key: string, caller?: string): Promise<void> {
  const source = keySourceOf(host);
  if (source === undefined)
    throw new Fault(
      ERROR_CODE.storeHasNoQuorum,
      'this remote device needs a voter to decrypt the value, and reaches none',
    );
  const { revision } = host.node.store.local.list(key, { limit: 0 });
  const { keys } = await host.rpc.call(source.aid, 'members.lend-keys', { key, revision, caller });
  await host.node.keys.change({ added: keys, lifetime: 'lent' });
}

/** Brings this node's copy of the store up to the revision that a remote device has. */
export async function catchUp({ node }: Pick<Platform, 'node'>, revision: number): Promise<number> {
  const current = (): number => node.store.local.list('', { limit: 0 }).revision;
  if (current() < revision) await node.store.list('', { limit: 0 });
  return current();
}
