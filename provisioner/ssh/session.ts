/**
 * The interface through which the provisioner runs commands: locally (`here.ts`) or over SSH (`connect.ts`), optionally as root (`as-root.ts`). A command is an
 * argv array; callers never assemble shell lines.
 */
import type { Readable } from 'node:stream';

export interface Command {
  readonly argv: readonly string[];
  /** Given to the program in full, then its input is closed. Secrets go here, never into `argv`. */
  readonly stdin?: Uint8Array | string | Readable;
  readonly timeoutMs?: number;
  /** More output than this (each of stdout, stderr) is cut off; the program is not disturbed. */
  readonly outputBytesMax?: number;
  readonly signal?: AbortSignal | undefined;
}

/** How it ended; a program that ran and failed is an outcome, not a fault. */
export interface CommandResult {
  /** Null when a signal ended it. */
  readonly exitCode: number | null;
  readonly signal: string | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A machine on which commands run. Throws RN-PROV-008 if the connection is lost, and RN-PROV-009 on a timeout. */
export interface Session {
  /** For messages: `this machine`, `pi@192.168.1.20`. */
  readonly where: string;
  run(command: Command): Promise<CommandResult>;
  close(): Promise<void>;
}

/** A session that also knows which address it really reached. */
export interface SshSession extends Session {
  readonly address: string;
  /** Our own address as the target sees it; null behind a jump host. */
  readonly ownAddress: string | null;
}
