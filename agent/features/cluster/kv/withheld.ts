/** Handles values that exist, and that this node cannot decrypt. */
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { borrowKey } from '#agent/platform/remote/borrowed-keys.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { PREFIX } from './values.ts';

/** Returns the key if its own value is withheld from this node. */
export function withheldKey({ store }: Platform['node'], key: string): string | undefined {
  return store.local.get(key) === undefined && store.withheld(key)[0]?.key === key ? key : undefined;
}

/** Borrows the key of a withheld value on a remote device. Throws if the value stays withheld. */
export async function requireKey(platform: Platform, key: string, isWithheld: () => boolean): Promise<void> {
  const isDevice = isRemote(platform.members.self());
  if (isDevice) await borrowKey(platform, key).catch(ignoreFault);
  if (!isWithheld()) return;
  const exists = `"${key.slice(PREFIX.length)}" exists, but`;
  if (!isDevice) throw new Fault(STORE_ERRORS.undecryptable, `${exists} this node lacks the key to decrypt it`);
  throw new Fault(
    STORE_ERRORS.undecryptable,
    `${exists} is encrypted, so that a stolen card does not reveal it. This remote device needs a grant and a voter to decrypt it`,
    {
      next: advise`Store the values that it needs under \`remote/\`. ${inTerminal(`To let it read all values while it is connected, run \`robonet node label ${platform.members.self().name} read-kv=yes\`.`)}`,
    },
  );
}
