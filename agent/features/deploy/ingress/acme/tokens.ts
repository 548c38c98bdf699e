/** Reads the providers' credentials as people copy them. Errors never quote them. Pure. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

export interface TsigKey {
  readonly name: string;
  /** The hash algorithm of the HMAC, such as `sha256`. */
  readonly hash: string;
  readonly secret: Buffer;
}

const invalid = (next: string): Fault =>
  new Fault(ERROR_CODE.invalidCommandLine, 'the token does not have the form that this provider needs', { next });

/**
 * Parses a TSIG key: `[ALGORITHM:]NAME:SECRET` as for `nsupdate -y` and in the output of `keymgr -t`, or the output of
 * `tsig-keygen`.
 */
export function tsigKeyOf(token: string): TsigKey {
  const short = /^[# \t]*(?:(?<algorithm>[\w.-]+):)?(?<name>[\w.-]+):(?<secret>[\w+/]+=*)\s*$/m;
  const statement =
    /key\s+"?(?<name>[\w.-]+)"?\s*\{\s*algorithm\s+"?(?<algorithm>[\w.-]+)"?;\s*secret\s+"(?<secret>[^"]+)"/;
  const { algorithm = 'hmac-sha256', name, secret = '' } = (short.exec(token) ?? statement.exec(token))?.groups ?? {};
  const hash = /^hmac-(sha(?:1|224|256|384|512))\.?$/.exec(algorithm.toLowerCase())?.[1];
  if (name === undefined || hash === undefined)
    throw invalid('Give hmac-sha256:KEY_NAME:SECRET, or the output of tsig-keygen.');
  return { name: name.toLowerCase(), hash, secret: Buffer.from(secret, 'base64') };
}

export function porkbunKeysOf(token: string): { readonly apikey: string; readonly secretapikey: string } {
  const apikey = /pk1_\w+/.exec(token)?.[0];
  const secretapikey = /sk1_\w+/.exec(token)?.[0];
  if (apikey === undefined || secretapikey === undefined)
    throw invalid('Give both keys, separated by a space: pk1_... sk1_...');
  return { apikey, secretapikey };
}

/** Returns a plain API token, given alone or in a line such as `CF_API_TOKEN="..."`. */
export function plainTokenOf(token: string): string {
  const value = /^(?:(?:export )?\w+ *= *|Bearer )?["']?([\w.-]+)["']?$/.exec(token.replace(/^#.*$/gm, '').trim())?.[1];
  if (value === undefined) throw invalid('Give only the token, on one line.');
  return value;
}
