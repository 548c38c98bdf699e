/** Decides which keys of the store a remote device may borrow. */
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { INTENT_KEYS, PROGRESS_KEYS } from '#agent/platform/operations/records.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { lentScopeOf } from '#agent/platform/store/audiences.ts';
import { isRecord } from '#core/bytes/json.ts';

/** Returns the encoded keys that a remote device may borrow for one value. The list is empty if it may not read it. */
export async function lendKeys(
  platform: Platform,
  device: string,
  { key, caller }: { readonly key: string; readonly caller?: string | undefined },
): Promise<Uint8Array<ArrayBuffer>> {
  const { node, use } = platform;
  const scope = lentScopeOf(key, node.store.local.get(key)?.value, device, (await use('config')).labelsOf(device));
  const intents = `operations/${INTENT_KEYS}`;
  const isLent =
    scope !== undefined &&
    (!key.startsWith(intents) || (await wasCalled(platform, device, key.slice(intents.length), caller)));
  return node.keys.export(isLent ? [scope] : []);
}

/** Whether a node of the main site confirms that it has called the device in the operation's name. */
async function wasCalled(
  { node, members, rpc }: Platform,
  device: string,
  operation: string,
  named: string | undefined,
): Promise<boolean> {
  const stored = node.store.local.get(`operations/${PROGRESS_KEYS}${operation}`)?.value;
  const progress = stored && unpack(stored);
  const caller = members.get(named ?? (isRecord(progress) ? String(progress['node']) : ''));
  if (caller === undefined || isRemote(caller)) return false;
  return rpc.call(caller.aid, 'members.has-called', { operation, device });
}
