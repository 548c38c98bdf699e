/** Everything that a person can have machines do with the approval of the mesh, as data. For a new one the compiler also wants what performs it (`actions.ts`). */
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import type { Orderable } from './orderable.ts';

/** The declaration of an action; its name is also a verb of `robonet`. */
export interface Action extends Orderable {
  readonly operation: OperationName;
  /** Another verb leads to it, and brings its words. */
  readonly isPart?: true;
}

export const ACTIONS = [
  {
    name: 'reboot',
    operation: 'reboot',
    summary: 'reboot nodes, one after the other',
    input: null,
    needs: 'systemd, or a program `reboot`',
    done: 'the node is back with a new boot of its kernel',
  },
  {
    name: 'shutdown',
    operation: 'shutdown',
    summary: 'switch nodes off, one after the other',
    input: null,
    needs: 'systemd, or a program `poweroff`',
    done: 'the node has said that it goes, and is gone',
  },
  {
    name: 'restart-service',
    operation: 'service-restart',
    summary: 'restart a service on nodes, one after the other',
    // Never an option of a program.
    input: { form: '<service>', text: 'as systemd calls it, e.g. nginx', patterns: [/^[A-Za-z0-9_][A-Za-z0-9:_.@\\-]{0,127}$/], wordsMin: 1, wordsMax: 1 },
    needs: 'a service of this name that runs',
    done: 'the service runs again, and still does some seconds later',
  },
  {
    name: 'update-packages',
    operation: 'package-update',
    summary: 'install updates of packages on nodes, one after the other',
    // To apt, a name with a minus behind it is a package to remove.
    input: {
      form: '[packages...]',
      text: 'only these; default: all that have one',
      patterns: [/^[a-z0-9][a-z0-9+.-]{0,63}(?<!-)$/],
      wordsMin: 0,
      wordsMax: 40,
    },
    needs: 'apt',
    done: 'the package manager has ended well; how many were updated is told',
  },
  {
    name: 'put-file',
    operation: 'file-put',
    summary: 'put a file on nodes, one after the other',
    input: { form: '<place>', text: 'a place, a checksum and rights', patterns: [/^[^\p{Cc}]{1,300}$/u], wordsMin: 3, wordsMax: 3 },
    needs: 'the folder',
    done: 'the file is in its place, with the right checksum',
    isPart: true,
  },
  {
    name: 'copy-folder',
    operation: 'folder-copy',
    summary: 'copy what is new in a named folder of another node',
    input: {
      form: '<folder> <node>',
      text: 'the name of a folder, and of the node that it comes from',
      patterns: [/^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/],
      wordsMin: 2,
      wordsMax: 2,
    },
    needs: 'a folder of this name (`folders` in its configuration)',
    done: 'every file of it is there, with the right checksum',
    term: 'folder=*',
    isPart: true,
  },
] as const satisfies readonly Action[];

/** The name of an action. */
export type ActionName = (typeof ACTIONS)[number]['name'];

/** The action of this name. */
export function actionOf(name: string): (Action & { readonly name: ActionName }) | undefined {
  return ACTIONS.find((action) => action.name === name);
}
