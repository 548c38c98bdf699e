/**
 * The interface through which the provisioner runs commands: locally (`here.ts`) or over SSH (`connect.ts`), optionally as root (`as-root.ts`). A command is an
 * argv array; callers never assemble shell lines.
 */
import type { Readable } from 'node:stream';

export interface Command {
  readonly argv: readonly string[];
  /** The program's whole input, which is closed afterwards. Secrets go here, never into `argv`. */
  readonly stdin?: Uint8Array | string | Readable;
  readonly timeoutMs?: number;
  /** The most bytes kept of stdout, and of stderr. Further output is dropped, and the program keeps running. */
  readonly outputBytesMax?: number;
  readonly signal?: AbortSignal | undefined;
}

/** How a command ended. A program that ran and failed gives this result, not an exception. */
export interface CommandResult {
  /** The program's exit code; null if a signal ended it. */
  readonly exitCode: number | null;
  readonly signal: string | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A machine on which commands run. Throws RN-PROV-008 if the connection is lost, and RN-PROV-009 on a timeout. */
export interface Session {
  /** The machine's name for messages, such as `this machine` or `pi@192.168.1.20`. */
  readonly where: string;
  run(command: Command): Promise<CommandResult>;
  close(): Promise<void>;
}

/** A session over SSH, with the IP addresses of both ends. */
export interface SshSession extends Session {
  readonly address: string;
  /** Our own address as the target sees it; null behind a jump host. */
  readonly ownAddress: string | null;
}
