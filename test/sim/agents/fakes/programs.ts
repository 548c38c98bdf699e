/** The programs that the fake service manager runs. The simulator supplies them. */
import type { VolumeFiles } from './host.ts';

export interface ProgramContext {
  readonly service: string;
  readonly version: string;
  /** Undefined for a service without containers, as is `image`. */
  readonly container: string | undefined;
  readonly image: string | undefined;
  readonly command: readonly string[];
  /** With the values of secrets. */
  readonly environment: Readonly<Record<string, string>>;
  /** By mount target. Without containers, by the volume's name. */
  readonly volumes: ReadonlyMap<string, VolumeFiles>;
  /** Ends the program, also from within the factory. Does nothing once it has ended. */
  exit(code: number): void;
}

export interface Program {
  /** The ports of a program in the host's network. A container listens on those that it publishes. */
  readonly ports?: readonly number[];
  /** Decides health checks and HTTP probes. */
  isHealthy(): boolean;
  /** Replaces the status of HTTP probes. Null while it listens on no port. */
  readonly httpStatus?: number | null;
  /** Not called after its own exit. It may still write when it is `stopped`, but not when it is `killed`. */
  onEnd(how: 'stopped' | 'killed'): void;
}

/** A factory that throws is a program that exits with code 1. */
export type ProgramFactory<Running extends Program = Program> = (context: ProgramContext) => Running;

export function memoryFiles(): VolumeFiles {
  const files = new Map<string, string>();
  return {
    read: (path) => files.get(path),
    write: (path, content) => void files.set(path, content),
    list: () => [...files.keys()],
    remove: (path) => void files.delete(path),
  };
}
