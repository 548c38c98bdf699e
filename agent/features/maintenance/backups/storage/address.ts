/** The addresses of remote targets. Every node can read an address, so it holds no credentials. Pure. */
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

export type Address = { readonly text: string; readonly path: string } & (
  | { readonly kind: 's3'; readonly endpoint: string | undefined }
  | { readonly kind: 'sftp'; readonly user: string; readonly host: string; readonly port: string }
  | { readonly kind: 'rclone'; readonly remote: string }
);

const CHARACTERS_MAX = 200;
const HOST = String.raw`(?<host>\w[\w.-]*|\[[\da-f:]+\])`;
const USER = String.raw`(?<user>\w[\w.-]*)`;
const S3 = new RegExp(
  String.raw`^s3:(?://|(?<endpoint>https?://${HOST}(?::\d+)?)/)(?<path>\w[\w.-]*(?:/[^?]*)?)$`,
  'i',
);
const SFTP = new RegExp(String.raw`^sftp://${USER}@${HOST}(?::(?<port>\d{1,5}))?(?<path>/.+)$`, 'i');
const SCP = new RegExp(String.raw`^(?:sftp:)?${USER}@${HOST}:(?<path>.+)$`, 'i');
const RCLONE = /^(?:rclone:)?(?<remote>\w[\w.-]*):(?!\/\/)(?<path>[^:]+)$/;

/**
 * Whether the text is a remote address rather than a folder. As for `scp` and `rclone`, an address has a colon before
 * its first separator. With `mayHaveDrive`, a Windows drive is no address.
 */
export function isRemoteAddress(text: string, mayHaveDrive: boolean): boolean {
  const hasDrive = mayHaveDrive && /^[a-z]:/i.test(text);
  return !hasDrive && /^[^/\\]*:/.test(text);
}

/**
 * Parses a typed target, and returns undefined for a folder. The error for an invalid address does not repeat the text,
 * which may hold a password.
 */
export function addressOf(typed: string): Address | undefined {
  if (!isRemoteAddress(typed, process.platform === 'win32')) return undefined;
  const address = parseAddress(typed);
  if (address !== undefined) return address;
  throw new Fault(ERROR_CODE.invalidCommandLine, 'that is not the address of a target for backups', {
    next: advise`${inTerminal('Use s3://BUCKET/FOLDER, sftp://USER@HOST/FOLDER, USER@HOST:FOLDER or REMOTE:FOLDER of rclone, and give passwords with --credentials FILE.')} For a local folder with a colon in its name, put ./ before it.`,
  });
}

export function parseAddress(typed: string): Address | undefined {
  if (typed.length > CHARACTERS_MAX || /["\p{Cc}]/u.test(typed)) return undefined;
  const text = typed.replace(/\/+$/, '');
  const s3 = S3.exec(text)?.groups;
  if (s3 !== undefined) return { kind: 's3', text, path: s3['path'] ?? '', endpoint: s3['endpoint'] };
  const sftp = (SFTP.exec(text) ?? SCP.exec(text))?.groups;
  if (sftp !== undefined) {
    const { user = '', host = '', port = '22', path = '' } = sftp;
    return { kind: 'sftp', text, path: path.replace(/^\/?~\//, ''), user, host, port };
  }
  const { remote, path } = RCLONE.exec(text)?.groups ?? {};
  return remote === undefined || path === undefined ? undefined : { kind: 'rclone', text, path, remote };
}
