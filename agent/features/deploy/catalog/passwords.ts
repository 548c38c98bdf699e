/** Recognises the passwords and keys of a catalogue's app, and generates replacements for them. */
import { randomBytes } from 'node:crypto';
import type { Entry } from './casaos.ts';
import type { Variable } from './contract.ts';

export const PASSWORD_NAME =
  /(?:PASS|PASSWORD(?:_ADMIN)?|PASSWD|PWD|_PW|SECRET|TOKEN|SALT|_KEYS?|_KEY_(?:BASE|HASH|ENCRYPTION)|APIKEY)$/i;
export const NO_PASSWORD = /^(?:true|false|yes|no|null|user_provided)$/i;
/** Matches the names of secret keys that an app needs even if the catalogue gives them no value. */
export const OWN_KEY = /^(?:(?:SECRET_)?ENCRYPTION_KEY|(?:\w+_AUTH_)?SECRET_KEY|JWT_SECRET)$/;
/** Matches the names of login passwords that would let anyone in if they were left empty. */
export const OWN_LOGIN = /^(?:ADMIN_|WEB_?|WEBUI_|LOGIN_)?PASSWORD$/i;
const OTHER_ACCOUNT = /SMTP|IMAP|MAIL|LDAP|PROXY|VPN|MQTT|REDIS|SQL|POSTGRES|DATABASE|DB_|SUDO|HASH|SSL|CERT/i;

/** Whether a variable may be the password of the app's own login. */
export const mayBeLogin = (name: string): boolean => /PASS|PWD|_PW/i.test(name) && !OTHER_ACCOUNT.test(name);

/**
 * True if the app has the database's password built in, so that it must not be changed. This is assumed if the Compose
 * file passes the password to no other container.
 */
export function isBuiltIn({ services }: Entry, { name, default: preset }: Variable): boolean {
  const all = Object.values(services);
  const uses = all
    .flatMap(({ environment }) => Object.entries(environment ?? {}))
    .filter(([key, value]) => value?.includes(PASSWORD_NAME.test(key) ? preset : `:${preset}@`));
  return name === 'POSTGRES_PASSWORD' && all.length > 1 && uses.length === 1;
}

/**
 * Generates a random value for a password or key. A key keeps the length and encoding of its default, because apps
 * check them.
 */
export function generatePassword({ name, default: preset }: Variable): string {
  const hex = (length: number): string => randomBytes(length).toString('hex').slice(0, length);
  if (preset.startsWith('base64:')) return `base64:${randomBytes(32).toString('base64')}`;
  // Hex digits encode to the same text in standard and URL-safe Base64.
  if (/^[\w+/-]{22,}=+$/.test(preset)) return btoa(hex(Buffer.from(preset, 'base64').length));
  // Some apps demand every class of characters.
  if (/PASS|PW|ACCESS_KEY/i.test(name) && !/SECRET/i.test(name)) return `Pw7-${randomBytes(12).toString('base64url')}`;
  const digits = preset.replaceAll('-', '');
  return hex(/^[\da-z]{32,}$/i.test(digits) ? digits.length : 64);
}
