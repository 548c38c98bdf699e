/** Declares every action that machines perform with the mesh's approval. Each needs an implementation in `actions.ts`. */
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import type { Orderable } from './orderable.ts';

/** An action's declaration. Its name is also a `robonet` command. */
export interface Action extends Orderable {
  readonly operation: OperationName;
  /** True if the action has no command of its own; another command supplies its arguments. */
  readonly isPart?: true;
}

export const ACTIONS = [
  {
    name: 'reboot',
    operation: 'reboot',
    summary: 'reboot nodes, one at a time',
    input: null,
    needs: 'systemd or a `reboot` program',
    done: 'the node is back with a new boot ID',
  },
  {
    name: 'shutdown',
    operation: 'shutdown',
    summary: 'shut down nodes, one at a time',
    input: null,
    needs: 'systemd or a `poweroff` program',
    done: 'the node has accepted the shutdown and gone offline',
  },
  {
    name: 'restart-service',
    operation: 'service-restart',
    summary: 'restart a systemd service on nodes, one at a time',
    // The pattern excludes anything that looks like an option.
    input: {
      form: '<service>',
      text: 'a systemd unit name, such as nginx',
      patterns: [/^[A-Za-z0-9_][A-Za-z0-9:_.@\\-]{0,127}$/],
      wordsMin: 1,
      wordsMax: 1,
    },
    needs: 'a running service of this name',
    done: 'the service has restarted and stays up for a few seconds',
  },
  {
    name: 'update-packages',
    operation: 'package-update',
    summary: "update the packages of the nodes' operating systems, one node at a time",
    // apt treats a name with a trailing minus as a package to remove.
    input: {
      form: '[packages...]',
      text: 'a package name (default: all packages with updates)',
      patterns: [/^[a-z0-9][a-z0-9+.-]{0,63}(?<!-)$/],
      wordsMin: 0,
      wordsMax: 40,
    },
    needs: 'apt',
    done: 'apt exits without error. On a roboNet system image or Raspberry Pi OS, the network, peers and apps must also work as before, or the node reboots to undo the update',
  },
  {
    name: 'put-file',
    operation: 'file-put',
    summary: 'copy a file to nodes, one at a time',
    input: {
      form: '<place>',
      text: 'a path, a checksum and a mode',
      patterns: [/^[^\p{Cc}]{1,300}$/u],
      wordsMin: 3,
      wordsMax: 3,
    },
    needs: 'the target folder',
    done: 'the file is in place with the right checksum',
    isPart: true,
  },
  {
    name: 'copy-folder',
    operation: 'folder-copy',
    summary: 'copy new files from a named folder of another node',
    input: {
      form: '<folder> <node>',
      text: 'a folder name and its source node',
      patterns: [/^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/],
      wordsMin: 2,
      wordsMax: 2,
    },
    needs: 'a folder of this name (`folders` in its configuration)',
    done: 'every file is copied with the right checksum',
    term: 'folder=*',
    isPart: true,
  },
] as const satisfies readonly Action[];

export type ActionName = (typeof ACTIONS)[number]['name'];

/**
 * An action that this feature performs: every action except `update-packages`, which the feature `autoupdate` performs.
 */
export type OwnAction = Exclude<(typeof ACTIONS)[number], { name: 'update-packages' }>;
export const OWN_ACTIONS: readonly OwnAction[] = ACTIONS.filter((action) => action.name !== 'update-packages');

export function actionOf(name: string): (Action & { readonly name: ActionName }) | undefined {
  return ACTIONS.find((action) => action.name === name);
}
