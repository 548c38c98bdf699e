/** The `robonet` program around any set of commands. */
import type { CommandGroup } from '#agent/platform/feature.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { commandTree, helpTopics } from './command-tree.ts';
import { contextOption, socketOption } from './connection.ts';

export function programWith(groups: readonly CommandGroup[]): ProgramSpec {
  return {
    name: 'robonet',
    version: buildIdentity.version,
    summary: 'Small computers on a LAN become one mesh, with no server, account or internet.',
    options: [socketOption, contextOption],
    everyday: [
      ['robonet status', 'show the nodes and any problems'],
      ['robonet top', 'watch CPU, memory, disk and temperature'],
      ['robonet ui', 'open the web page'],
      ['robonet do "which nodes are hot?"', 'ask or give an order in plain English'],
      ['robonet run --all -- hostname', 'run a command on every node'],
      ['robonet service list', 'show long-running services'],
      ['robonet store put photos', 'store files on several nodes'],
      ['robonet logs --since 1h', 'read the logs of all nodes'],
      ['robonet reboot --on pi-attic', 'reboot a node safely'],
      ['robonet doctor', 'diagnose network and disk problems'],
    ],
    topics: helpTopics,
    examples: [
      ['robonet init home', 'create a mesh'],
      ['robonet join', 'join the mesh on this LAN'],
    ],
    cleanUpMsMax: 15_000,
    verbs: commandTree(groups),
  };
}
