/** `platform.machine`: the operating system behind ports, which the simulator replaces (docs/internals/machine.md). */
import { type Deadlines, withDeadlines } from './deadlines.ts';

export interface MachineFolders {
  readonly stateDirectory: string;
  readonly runDirectory: string;
}

/**
 * An interface to one part of the operating system, which the simulator can replace. `Calls` has only methods. A port
 * is loaded with the first module that imports it.
 */
export interface Port<Calls extends object> {
  /** The subject of a timeout's message, such as "the volume disk". */
  readonly name: string;
  readonly deadlines: Deadlines<Calls>;
  linux(folders: MachineFolders): Calls;
}

export interface Machine {
  /** Returns the port's implementation, which is the same object for as long as the agent runs. */
  use<Calls extends object>(port: Port<Calls>): Calls;
}

export function createMachine(open: Machine['use']): Machine {
  const opened = new Map<unknown, object>();
  return {
    use: <Calls extends object>(port: Port<Calls>): Calls => {
      if (!opened.has(port)) opened.set(port, withDeadlines(port.name, open(port), port.deadlines));
      return opened.get(port) as Calls;
    },
  };
}

export function linuxMachine(folders: MachineFolders): Machine {
  return createMachine((port) => port.linux(folders));
}
