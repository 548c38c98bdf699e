/**
 * How a card proves that the owner prepared it. The comment of the key line on the card holds a secret. SSH never sends
 * a key's comment, so a machine that only accepts the key, or passes commands on, cannot show it.
 */
import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { CARD_SECRET, CARD_SECRET_DIGITS, CARD_SECRET_PREFIX } from './card-secret.ts';

/** The most bytes that are read of a machine's authorized keys. */
const AUTHORIZED_KEYS_BYTES_MAX = 256 * 1024;

/**
 * The files and folders in which Raspberry Pi Imager and cloud-init leave the key line, relative to the root folder.
 */
const PLACES = [
  'boot/firmware/user-data boot/user-data boot/firmware/firstrun.sh boot/firstrun.sh',
  'var/lib/cloud run/cloud-init',
  // cloud-init prints each key's comment on the console, which Plymouth copies to boot.log. Without a console, it goes to
  // the output log, the journal and syslog. journald goes on using an overwritten file, but `journalctl --verify` reports it.
  'var/log run/log',
  'root/.ssh home/*/.ssh',
].join(' ');

/**
 * A script that overwrites every card secret below the root folder `$1`, and in the folder `$2`. It keeps each file's
 * length, because one of cloud-init's copies is a Python pickle, and so that no freed block of the card keeps the secret.
 */
export const eraseScript = `cd "$1" || exit 1
export LC_ALL=C
keys=$2
waited=0
while [ -e run/cloud-init/status.json ] && [ ! -e run/cloud-init/result.json ] && [ $waited -lt 60 ]; do
  sleep 1; waited=$((waited + 1))
done
copies() { grep -rlsaE -D skip '${CARD_SECRET.source}' ${PLACES} "$keys"; }
copies | while IFS= read -r file; do
  for offset in $(grep -obaE '${CARD_SECRET.source}' "$file" | cut -d: -f1); do
    printf ${CARD_SECRET_PREFIX}${'x'.repeat(CARD_SECRET_DIGITS)} | dd of="$file" bs=1 seek="$offset" conv=notrunc,fsync 2>/dev/null
  done
done
[ -z "$(copies)" ]`;

/**
 * Returns the line to put on cards. The secret is derived from the private key, so it needs no storage of its own, and
 * whoever can compute it could also log in to a card and read it.
 */
export function keyLineOf(key: { readonly public: string; readonly private: string }): string {
  const digits = createHmac('sha256', key.private).update('roboNet card secret').digest('hex');
  return `${key.public.split(' ', 2).join(' ')} ${CARD_SECRET_PREFIX}${digits.slice(0, CARD_SECRET_DIGITS)}`;
}

/** Whether the user who is logged in has this secret in an authorized key. Nothing about the secret is sent. */
export async function showsSecret(session: Session, secret: string, signal: AbortSignal): Promise<boolean> {
  const { stdout } = await session.run({
    argv: ['cat', '.ssh/authorized_keys'],
    outputBytesMax: AUTHORIZED_KEYS_BYTES_MAX,
    timeoutMs: 30 * SECOND,
    signal,
  });
  const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer');
  const shown = stdout.match(new RegExp(CARD_SECRET, 'g')) ?? [];
  return shown.some((each) => timingSafeEqual(digestOf(each), digestOf(secret)));
}

/** Erases the secret from a machine that has joined. `root` must run commands as root. Returns false if a copy remains. */
export async function eraseSecret(login: Session, root: Session): Promise<boolean> {
  const home = (await login.run({ argv: ['pwd'] })).stdout.trim();
  const argv = ['sh', '-c', eraseScript, 'robonet-provision', '/', `${home}/.ssh`];
  return (await root.run({ argv, timeoutMs: 3 * MINUTE })).exitCode === 0;
}
