/** Removes the invitation from a seed file without moving any other byte, so that the result can overwrite it on the card. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/**
 * Matches the `invitation` key in any letter case, outside comments. `VALUE` matches its value, which may be quoted, a
 * block scalar or wrapped over indented lines.
 */
const KEY = /^[^#\r\n]*?\binvitation["']?[ \t]*:(?:\s|\xc2|#.*$)*/;
const VALUE = /"\s*rnj1[^"]*"|'\s*rnj1[^']*'|(?:[|>].*\s+)?rnj1[\w.=-]*(?:\s*[ \t][\w.=-]+(?=[\s,}]|$)(?! *:))*/;
const INVITATION = new RegExp(`(${KEY.source})(${VALUE.source})(?=(.*))`, 'im');

/**
 * Returns the seed file with its invitation blanked out, in the same encoding and length. Returns null if it holds no
 * invitation.
 */
export function withoutInvitation(file: Uint8Array): Buffer | null {
  const encoding = getBOMEncoding(file) ?? 'utf-8';
  // Latin-1 maps bytes to characters one to one, which preserves comments that are not valid UTF-8.
  const units = encoding === 'utf-8' ? 'latin1' : 'utf16le';
  const ordered = (bytes: Buffer): Buffer => (encoding === 'utf-16be' ? bytes.swap16() : bytes);
  const text = ordered(Buffer.from(file)).toString(units);
  const erased = text.replace(INVITATION, (_match: string, key: string, value: string, rest: string) => {
    const note = /^\s*(#|$)/.test(rest) && /\s$/.test(key) ? '# taken over by the board' : '';
    return `${key}${note.slice(0, value.length).padEnd(value.length)}`;
  });
  return erased === text ? null : ordered(Buffer.from(erased, units));
}
