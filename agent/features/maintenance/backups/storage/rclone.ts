/** One `rclone serve restic --stdio`: list, get, put and delete as HTTP/2 on its standard streams, with no port and no local copy. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';
import { errors } from './errors.ts';
import type { Address } from './address.ts';
import { type Credentials, type Options, OWN_REMOTE } from './credentials.ts';
import { runRclone, startRclone } from './programs.ts';
import type { Content } from './storage.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { memoryBudget } from '#core/node/memory-budget.ts';

const WINDOW_BYTES = 4 * 1024 * 1024;
const SESSION_MEGABYTES = 128;
const LOG_CHARACTERS_MAX = 4_000;
/**
 * The wait for rclone's log after a failed request, because rclone logs the cause on another pipe than its response.
 */
const LOG_DELAY_MS = 100;
/**
 * The folders that are served under other names. rclone's restic server would spread a folder called `data` over
 * subfolders, unlike a local backup.
 */
const DATA_FOLDERS = ['data', 'volumes/data', 'mesh/data'];
const FLAGS = [
  '--config=',
  '--contimeout=15s',
  '--timeout=2m',
  '--low-level-retries=3',
  '--buffer-size=0',
  '--checkers=3',
];

export interface Connection {
  readonly address: Address;
  readonly credentials: Credentials;
  readonly bytesPerSecond: number | undefined;
  /** The directions that `bytesPerSecond` applies to. */
  readonly limited: 'uploads' | 'both';
  readonly env: Environment;
  readonly signal: AbortSignal;
}

type Child = Awaited<ReturnType<typeof startRclone>>;

export class Rclone {
  readonly #connection: Connection;
  readonly #child: Child;
  readonly #session: ClientHttp2Session;
  readonly #ended: Promise<unknown>;
  readonly #env: Environment;
  #log = '';
  /**
   * True to upload without a content length. A bucket with Object Lock demands checksums, which rclone sends only for
   * an upload of unknown length.
   */
  #hidesLengths = false;

  private constructor(connection: Connection, child: Child, folder: string, env: Environment) {
    this.#env = env;
    this.#connection = connection;
    this.#child = child;
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-LOG_CHARACTERS_MAX);
    });
    // Each request reports the end of the session.
    const socket = (child.stdio[3] as Duplex).on('error', () => undefined);
    this.#session = connect('http://rclone', {
      createConnection: () => socket,
      maxSessionMemory: SESSION_MEGABYTES,
      settings: { initialWindowSize: WINDOW_BYTES, maxFrameSize: WINDOW_BYTES / 4 },
    });
    this.#session.on('error', () => undefined);
    this.#session.on('connect', () => this.#session.setLocalWindowSize(8 * WINDOW_BYTES));
    const stop = (): void => void child.kill('SIGKILL');
    connection.signal.addEventListener('abort', stop);
    this.#ended = once(child, 'exit').then(() => {
      connection.signal.removeEventListener('abort', stop);
      this.#session.destroy();
      return rm(folder, { recursive: true, force: true });
    });
  }

  static async start(connection: Connection): Promise<Rclone> {
    const { credentials, bytesPerSecond, limited } = connection;
    const folder = await mkdtemp(join(tmpdir(), 'robonet-rclone-'));
    try {
      const knownHosts = join(folder, 'known_hosts');
      await writeFile(knownHosts, `${credentials.knownHosts ?? ''}\n`);
      const authorities = join(folder, 'authorities.pem');
      await writeFile(authorities, `${credentials.certificates ?? ''}\n`);
      const limit =
        bytesPerSecond === undefined ? [] : [`--bwlimit=${bytesPerSecond}B${limited === 'both' ? '' : ':off'}`];
      const words = ['serve', 'restic', 'robonetbackup:', '--stdio', ...FLAGS, ...limit];
      const env = {
        ...environmentOf(connection, knownHosts),
        ...(credentials.certificates !== undefined && { RCLONE_CA_CERT: authorities }),
      };
      return new Rclone(connection, await startRclone(words, env), folder, env);
    } catch (error) {
      await rm(folder, { recursive: true });
      throw error;
    }
  }

  get hasEnded(): boolean {
    return this.#session.destroyed || this.#session.closed;
  }

  /**
   * Sends one request to rclone. For a GET, returns the response's body, or undefined for the status 404. An error of
   * `upload.content` is thrown as it is.
   */
  async request(
    method: 'GET' | 'POST' | 'DELETE',
    path: string,
    upload?: { readonly size: number; readonly content: Content },
    range?: string,
  ): Promise<AsyncIterable<Uint8Array> | undefined> {
    if (this.hasEnded) throw await this.failure();
    const headers = { ':method': method, ':path': urlOf(path), accept: 'application/vnd.x.restic.rest.v2' };
    const cancel = new AbortController();
    const stream = this.#session.request(
      { ...headers, range, ...(upload && !this.#hidesLengths && { 'content-length': upload.size }) },
      { signal: cancel.signal },
    );
    const responded = new Promise<number | undefined>((resolve) => {
      stream.on('response', (response) => resolve(response[':status']));
      stream.on('error', () => resolve(undefined)).on('close', () => resolve(undefined));
    });
    if (upload !== undefined)
      await send(upload.content, stream, responded).catch((error: unknown) => {
        cancel.abort();
        throw error;
      });
    const status = await responded;
    if (status === (range === undefined ? 200 : 206) && method === 'GET') return this.#bodyOf(stream);
    stream.resume();
    if (status === 200) return undefined;
    cancel.abort();
    if (status === 404 && method === 'GET') return undefined;
    throw await this.failure();
  }

  /** Returns the fault that explains the request that has just failed, from rclone's log. */
  async failure(): Promise<Fault> {
    await systemClock.sleep(LOG_DELAY_MS);
    this.#connection.signal.throwIfAborted();
    const { address } = this.#connection;
    this.#hidesLengths ||= /Content-MD5|x-amz-checksum|status ?code: 400/i.test(this.#log);
    if (!lastEntryOf(this.#log).includes('list failed')) return faultOf(address, this.#log);
    // The server logs a failed listing without its cause.
    const listing = runRclone(['lsf', `${topOf(address)}/generations`, ...FLAGS, '--low-level-retries=1'], this.#env);
    return faultOf(address, await listing.then(() => '', messageOf));
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  async *#bodyOf(stream: ClientHttp2Stream): AsyncGenerator<Uint8Array> {
    try {
      yield* stream as AsyncIterable<Uint8Array>;
    } catch {
      throw await this.failure();
    }
  }
}

/** Writes the content to the request. Stops early if the server responds, which it then does with an error. */
async function send(content: Content, stream: ClientHttp2Stream, responded: Promise<unknown>): Promise<void> {
  const over = new AbortController();
  void responded.then(() => over.abort());
  for await (const piece of content) {
    if (over.signal.aborted) break;
    if (!stream.write(piece)) await once(stream, 'drain', { signal: over.signal }).catch(() => undefined);
  }
  stream.end();
}

/** Returns a remote's name in the form that is valid inside the name of an environment variable. */
function asVariable(remote: string): string {
  return remote.replaceAll(/\W/g, '_');
}

function topOf(address: Address): string {
  return `${address.kind === 'rclone' ? asVariable(address.remote) : OWN_REMOTE}:${address.path}`;
}

function lastEntryOf(log: string): string {
  return log.split(/^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d /m).at(-1) ?? '';
}

function urlOf(path: string): string {
  const index = DATA_FOLDERS.findIndex((folder) => path.startsWith(`${folder}/`));
  return index < 0 ? `/top/${path}` : `/files${index}${path.slice(path.lastIndexOf('/'))}`;
}

/**
 * Returns rclone's environment, which configures its remotes. Other users could read credentials in arguments, but not
 * in variables.
 */
function environmentOf({ address, credentials, env }: Connection, knownHosts: string): Environment {
  const top = topOf(address);
  const upstreams = [`"top=${top}"`, ...DATA_FOLDERS.map((folder, index) => `"files${index}=${top}/${folder}"`)];
  const remotes = {
    ...credentials.remotes,
    [OWN_REMOTE]: optionsOf(address, credentials.remotes[OWN_REMOTE] ?? {}, knownHosts),
    robonetbackup: { type: 'combine', upstreams: upstreams.join(' ') },
  };
  const variables = Object.fromEntries(
    Object.entries(env).filter(([name]) => !/^(?:AWS_|RCLONE_|JOURNAL_STREAM|INVOCATION_ID)/.test(name)),
  );
  for (const [remote, options] of Object.entries(remotes))
    for (const [option, value] of Object.entries(options)) {
      const refersToRemotes = remote !== 'robonetbackup' && (option === 'remote' || option === 'upstreams');
      const text = refersToRemotes ? value.replaceAll(/(?<=^|[\s="])[\w.-]+(?=:)/g, asVariable) : value;
      variables[`RCLONE_CONFIG_${asVariable(remote)}_${option}`.toUpperCase()] = text;
    }
  return { ...variables, AWS_EC2_METADATA_DISABLED: 'true', ...memoryBudget().rcloneEnvironment };
}

function optionsOf(address: Address, given: Options, knownHosts: string): Options {
  if (address.kind === 'rclone') return given;
  if (address.kind === 'sftp') {
    const { user, host, port } = address;
    const withoutShell = { shell_type: 'none', disable_hashcheck: 'true', set_modtime: 'false' };
    // Hetzner's Storage Box allows ten connections, and each upstream has its own.
    return {
      ...withoutShell,
      idle_timeout: '5s',
      ...given,
      type: 'sftp',
      user,
      host,
      port,
      known_hosts_file: knownHosts,
    };
  }
  const endpoint = address.endpoint ?? given['endpoint'] ?? '';
  // A token of R2 for objects may not create a bucket, not even one that exists.
  const r2 = /\.r2\.cloudflarestorage\.com\/?$/.test(endpoint) && { provider: 'Cloudflare', no_check_bucket: 'true' };
  return { provider: endpoint === '' ? 'AWS' : 'Other', no_head: 'true', ...r2, ...given, type: 's3', endpoint };
}

function faultOf({ text }: Address, log: string): Fault {
  const last = lastEntryOf(log);
  const cause = last
    .replaceAll(/\s+/g, ' ')
    .replace(/^.*(?:rcat error|remove error|error in ListJSON|failed to create upstream "[^"]*"): /, '')
    .slice(0, 300)
    .trim();
  const detail = cause === '' ? '' : ` (${cause})`;
  if (last.includes('knownhosts:'))
    return new Fault(errors.backupCredentialsRefused, `${text} has another host key than the known ones${detail}`, {
      next: inTerminal(
        'If the server is genuine, put all of its keys into ~/.ssh/known_hosts with `ssh-keyscan`, and give --credentials again.',
      ),
    });
  const [distrust] = /x509: [^\n]*/.exec(last) ?? [];
  if (distrust !== undefined)
    return new Fault(errors.backupCredentialsRefused, `the certificate of ${text} is not trusted (${distrust})`, {
      next: inTerminal(
        'Append it to the file of --credentials, and use an address that it names. On a mesh, `robonet store s3 --print-cert` prints it.',
      ),
    });
  if (/unauthenticated: |invalid_grant/.test(last))
    return new Fault(errors.backupCredentialsRefused, `${text} refuses its token${detail}`, {
      next: advise`${inTerminal('Run `rclone config reconnect REMOTE:`, and give --credentials again.')} OneDrive needs rclone 1.67 or later.`,
    });
  // Google Drive calls a rate limit a quota.
  if (/rateLimitExceeded/i.test(last))
    return new Fault(errors.backupTargetUnreachable, `${text} limits the rate${detail}`);
  // Version 3 of SFTP has no code for a full disk.
  if (/no space|quota|Insufficient ?Storage|StorageFull|cap.exceeded|status code: 507|SSH_FX_FAILURE/i.test(last))
    return new Fault(errors.backupTargetFull, `${text} is full, or takes no more data${detail}`);
  if (/denied|Forbidden|Unauthorized|AccessKey|Signature|Authorization|authenticate|private key/i.test(last))
    return new Fault(errors.backupCredentialsRefused, `${text} refuses these credentials${detail}`);
  return new Fault(errors.backupTargetUnreachable, `${text} cannot be reached${detail}`);
}
