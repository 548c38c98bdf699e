/** What both drivers find out about a service: who listens on a port, what its folders hold, and how a command ends. */
import { basename, join } from 'node:path';
import type { Execution } from '../sandbox/execution.ts';
import type { CommandResult, DataFolder } from './workloads.ts';
import { type Listener, listenersOf } from './listening.ts';
import { DATA_FOLDERS_SCRIPT } from './shell/scripts.ts';

const OUTPUT_CHARACTERS_MAX = 2_000;
/**
 * Matches the bound addresses that accept a connection to 127.0.0.1, as /proc/net prints them on a little-endian
 * machine: 0.0.0.0, 127.0.0.1, :: and ::ffff:127.0.0.1.
 */
const REACHED_BY_LOOPBACK = /^(?:0+|(?:0{16}FFFF0000)?0100007F)$/;

/** Runs a shell script with root's rights, and returns its output. */
export type RunAsRoot = (script: string, words: readonly string[]) => Promise<string>;

export const acceptsLoopback = (listener: Listener, port: number): boolean =>
  listener.port === port && REACHED_BY_LOOPBACK.test(listener.address);

export class PortOwners {
  readonly #runAsRoot: RunAsRoot;
  /**
   * The last result for each service. It is cached because a socket keeps its owner, and finding the owner starts a
   * process.
   */
  readonly #known = new Map<string, { readonly sockets: string; readonly isOwn: boolean }>();

  constructor(runAsRoot: RunAsRoot) {
    this.#runAsRoot = runAsRoot;
  }

  /**
   * Returns false if another program than this service listens on the port. `sandboxUid` is a user that only this
   * service has. A granted account is shared, so then the service's open files decide.
   */
  async owns(
    name: string,
    port: number,
    sandboxUid: number | undefined,
    pids: () => readonly number[],
  ): Promise<boolean> {
    const listeners = listenersOf('self', ['tcp']).filter((each) => acceptsLoopback(each, port));
    if (listeners.length === 0) return true;
    if (sandboxUid !== undefined) return listeners.some(({ uid }) => uid === sandboxUid);
    const sockets = listeners.map(({ inode }) => inode).join();
    const processes = pids();
    const known = this.#known.get(name);
    if (known?.sockets === sockets && (known.isOwn || processes.length === 0)) return known.isOwn;
    const open = await this.#runAsRoot(
      'for pid; do readlink /proc/"$pid"/fd/*; done 2>/dev/null | grep ^socket; true',
      processes.map(String),
    );
    const isOwn = listeners.some(({ inode }) => open.includes(`socket:[${inode}]`));
    this.#known.set(name, { sockets, isOwn });
    return isOwn;
  }
}

/** Measures the folders in `parents`, and names each by its path under `homes`. */
export async function dataFolders(
  runAsRoot: RunAsRoot,
  homes: string,
  parents: readonly string[],
): Promise<readonly DataFolder[]> {
  const lines = [...(await runAsRoot(DATA_FOLDERS_SCRIPT, parents)).matchAll(/^(\d+)\t(.+)$/gm)];
  const sizes = new Map(lines.map(([, kibibytes, folder = '']) => [basename(folder), Number(kibibytes) * 1024]));
  return [...sizes].map(([name, bytes]) => ({ name, path: join(homes, name), bytes }));
}

export async function resultOf(child: Execution, timeoutMs: number): Promise<CommandResult> {
  let output = '';
  const late = AbortSignal.timeout(timeoutMs);
  late.addEventListener('abort', () => child.stop());
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
  const code = await child.exited;
  return { code: late.aborted ? null : code, output };
}
