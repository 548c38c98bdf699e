/** The credentials of a remote target, as people have them: variables for AWS, an SSH key, or an rclone.conf. Pure. */
import * as z from 'zod';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import type { Address } from './address.ts';

export const credentialsSchema = z.object({
  remotes: z.record(z.string(), z.record(z.string(), z.string())).describe("rclone's options, by remote"),
  knownHosts: z.string().optional(),
  certificates: z.string().optional().describe('the only ones that may vouch for the server, as PEM'),
});
export type Credentials = z.infer<typeof credentialsSchema>;
export type Options = Record<string, string>;

/** The name of the rclone remote that is made for an S3 or SFTP address. */
export const OWN_REMOTE = 'target';

const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]+?-----END [A-Z ]*PRIVATE KEY-----/;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----\s*\n[^-]+-----END CERTIFICATE-----/g;
const HOST_KEY = /^\S+ (?:ssh|ecdsa)-\S+ AAAA\S+/;
const SYNONYMS = new Map([
  ['endpoint_url', 'endpoint'],
  ['endpoint_url_s3', 'endpoint'],
  ['default_region', 'region'],
]);

export const badCredentials = (text: string, next: Advice | string): Fault =>
  new Fault(errors.backupCredentialsRefused, text, { next });

export function optionName(typed: string): string {
  const name = typed.toLowerCase().replace(/^aws_/, '');
  return SYNONYMS.get(name) ?? name;
}

/**
 * Parses a credentials file: NAME=VALUE lines, an SSH key or an rclone.conf. Lines before the first section belong to
 * `OWN_REMOTE`.
 */
export function parseCredentials(text: string, file: string): Credentials {
  const whole = text.replaceAll(/\r\n?/g, '\n');
  const certificates = whole
    .match(CERTIFICATE)
    ?.join('\n')
    .replaceAll(/\s*\n\s*/g, '\n');
  const normal = whole.replaceAll(CERTIFICATE, (block) => block.replaceAll(/.+/g, ''));
  const key = PRIVATE_KEY.exec(normal)?.[0];
  let options: Options = key === undefined ? {} : { key_pem: singleLine(key) };
  const remotes = new Map([[OWN_REMOTE, options]]);
  const hostKeys: string[] = [];
  // In an rclone.conf, the key is the value of one line.
  const isBlock = key?.includes('\n') === true;
  const rest = isBlock ? normal.replace(key, key.replaceAll(/.+/g, '')) : normal;
  if (!isBlock) delete options['key_pem'];
  for (const [index, untrimmed] of rest.split('\n').entries()) {
    const line = untrimmed.trim();
    const section = /^\[([^\]]+)\]$/.exec(line)?.[1];
    const [, name, value = ''] = /^(?:export\s+)?(\w+)\s*[=:]\s*(.*)$/.exec(line) ?? [];
    if (line === '' || /^[#;]/.test(line)) continue;
    if (section !== undefined) {
      options = {};
      remotes.set(section, options);
    } else if (HOST_KEY.test(line)) hostKeys.push(line);
    else if (name === undefined)
      throw badCredentials(
        `line ${index + 1} of ${file} is not NAME=VALUE`,
        inTerminal('See `robonet backup run --help`.'),
      );
    else options[optionName(name)] = /^(["'])(.*)\1(?:\s+#.*)?$/.exec(value)?.[2] ?? value.replace(/\s+#.*/, '');
  }
  return {
    remotes: Object.fromEntries([...remotes].filter(([, each]) => Object.keys(each).length > 0)),
    ...(certificates !== undefined && { certificates }),
    ...(hostKeys.length > 0 && { knownHosts: hostKeys.join('\n') }),
  };
}

/** Returns a PEM key on one line with escaped line breaks, as rclone's `key_pem` takes it. */
export const singleLine = (key: string): string => key.trim().replaceAll(/\s*\n\s*/g, String.raw`\n`);

/**
 * Returns only the remotes that the address needs, so that the other accounts in a file are not passed on. Throws if
 * credentials are missing.
 */
export function selectRemotes(address: Address, remotes: Credentials['remotes']): Credentials['remotes'] {
  if (address.kind === 'rclone') return withUpstreams(address.remote, remotes);
  const sections = Object.values(remotes);
  const given = remotes[OWN_REMOTE] ?? remotes['default'] ?? (sections.length === 1 ? sections[0] : undefined) ?? {};
  if (address.kind === 'sftp') {
    if (!['key_pem', 'key_file', 'key_use_agent', 'pass', 'password'].some((name) => name in given))
      throw badCredentials(
        `there is no SSH key or password for ${address.text}`,
        inTerminal(
          'Add --credentials FILE with a private key that is used only for backups, or a line password=PASSWORD.',
        ),
      );
    return { [OWN_REMOTE]: given };
  }
  if (!given['access_key_id'] || !given['secret_access_key'])
    throw badCredentials(
      `there is no access key for ${address.text}`,
      advise`${inTerminal('Add --credentials FILE with the lines AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=… and AWS_ENDPOINT_URL=…, or set those variables.')} For a local folder of this name, put ./ before it.`,
    );
  return { [OWN_REMOTE]: given };
}

/** Returns the named remote and all remotes that it refers to, as a `crypt` or `union` remote does. */
function withUpstreams(name: string, remotes: Credentials['remotes']): Credentials['remotes'] {
  if (!Object.hasOwn(remotes, name))
    throw badCredentials(
      `rclone has no remote called ${name}`,
      advise`${inTerminal('Create it with `rclone config`, or add --credentials FILE with its rclone.conf.')} For SFTP, write USER@HOST:FOLDER. For a local folder of this name, put ./ before it.`,
    );
  const needed = new Set([name]);
  for (const each of needed) {
    const { remote = '', upstreams = '' } = remotes[each] ?? {};
    for (const [, other = ''] of `${remote} ${upstreams}`.matchAll(/([\w.-]+):/g)) needed.add(other);
  }
  return Object.fromEntries(Object.entries(remotes).filter(([each]) => needed.has(each)));
}
