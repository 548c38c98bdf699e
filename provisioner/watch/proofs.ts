/** Reads the files from which `provision --watch` knows the owner's machines: `--card-key` and `--confirmed-hosts`. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { secretFileBytesMax } from '#provisioner/ssh/limits.ts';
import { CARD_SECRET, CARD_SECRET_DIGITS, CARD_SECRET_PREFIX } from './card-secret.ts';

export interface Proofs {
  /** The secret on the owner's cards; undefined if cards cannot prove themselves. */
  readonly cardSecret: string | undefined;
  /** The fingerprints of the SSH host keys that the owner has confirmed. */
  readonly hostKeys: readonly string[];
}

export function readProofs(cardKeyFile: string | undefined, confirmedHostsFile: string | undefined): Proofs {
  return {
    cardSecret: cardKeyFile === undefined ? undefined : cardSecretIn(cardKeyFile),
    hostKeys: confirmedHostsFile === undefined ? [] : (textOf(confirmedHostsFile).match(/SHA256:\S+/g) ?? []),
  };
}

function cardSecretIn(file: string): string {
  const secret = CARD_SECRET.exec(textOf(file))?.[0];
  if (secret !== undefined) return secret;
  throw new Fault(ERROR_CODE.credentialFileUnusable, `the key in ${file} has no secret in its comment`, {
    next: `Make a key with \`ssh-keygen -t ed25519 -C ${CARD_SECRET_PREFIX}$(openssl rand -hex ${String(CARD_SECRET_DIGITS / 2)})\`, and name its .pub file.`,
  });
}

function textOf(file: string): string {
  const read = readTextFile(file, secretFileBytesMax);
  if (read.kind === 'problem')
    throw new Fault(ERROR_CODE.credentialFileUnusable, `${file} cannot be read: ${read.why}`);
  return read.text;
}
