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
      ['robonet init NAME', 'create a mesh; `provision --scan` adds machines'],
      ['robonet status', 'show each problem, and the command that fixes it'],
      ['robonet ui', 'open the web page'],
      ['robonet do SENTENCE', 'ask or give an order in plain English'],
      ['robonet app up', "deploy this folder's Compose file"],
      ['robonet app install APP', 'install an app from a catalogue'],
      ['robonet app list', 'show the apps and their health'],
      ['robonet app logs APP', "read an app's output"],
      ['robonet app restart APP', 'restart an app; also stop, start and down'],
      ['robonet app update APP', 'update an app; a failed update undoes itself'],
      ['robonet app rollback APP', 'return an app to its previous version'],
      ['robonet volume list', "show the size and the copies of the apps' data"],
      ['robonet volume restore APP', "return an app's data to an earlier time"],
      ['robonet store disk', "list a node's disks, or move its data to one"],
      ['robonet backup run TARGET', 'back up the mesh, once or on a schedule'],
      ['robonet backup list', 'show the backups and their age'],
      ['robonet backup get PATH', 'get a file back from a backup'],
      ['robonet backup restore', 'get an app, or everything, back from a backup'],
      ['robonet node take-over NODE', "start a dead node's apps from their copies"],
      ['robonet node restore NODE', 'give a board with a new card its place back'],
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
