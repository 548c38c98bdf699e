/** Dispatch beside ssh in a loop and Ansible ad hoc: the same command on the same hosts of a virtual LAN. */
import { measuredInLab } from '#bench/in-lab.ts';

/** The result for one way of running commands on hosts. */
export interface DispatchRow {
  /** The hosts on which the commands ran, such as `one host` or `all hosts`. */
  readonly what: string;
  readonly how: string;
  readonly commands: number;
  /** The median time until all commands have ended. */
  readonly ms: number;
}

export interface DispatchOptions {
  readonly hosts: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** Runs the dispatch benchmark. Needs root, Ansible, and the x64 executable in dist/. */
export async function runDispatch({ hosts, rounds, say }: DispatchOptions): Promise<readonly DispatchRow[]> {
  say(`dispatch: robonet, ssh and ansible, ${String(hosts)} hosts`);
  return (await measuredInLab('bench/work/inside.ts', String(hosts), String(rounds))) as readonly DispatchRow[];
}
