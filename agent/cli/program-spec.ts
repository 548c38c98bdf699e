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
    everyday: {
      Start: [
        ['robonet init NAME', 'create a mesh; `provision --scan` adds machines'],
        ['robonet ui enable', 'turn on the web page; `ui pair` adds a phone'],
      ],
      Check: [
        ['robonet status', 'show each problem, and how to fix it'],
        ['robonet do SENTENCE', 'ask or give an order in plain English'],
      ],
      Apps: [
        ['robonet app up', "deploy this folder's Compose file"],
        ['robonet app install APP', 'install an app from a catalogue'],
        ['robonet app list', 'show the apps and their health'],
        ['robonet app logs APP', "read an app's output"],
        ['robonet app restart APP', 'restart an app; also stop, start and down'],
      ],
      Update: [
        ['robonet app update APP', 'update an app; `app rollback` undoes that'],
        ['robonet update-packages --all', "update the nodes' operating systems"],
        ['robonet update start', 'update roboNet on every node'],
      ],
      Data: [
        ['robonet volume restore APP', "return an app's data to an earlier time"],
        ['robonet backup run TARGET', 'back up the mesh, once or on a schedule'],
        ['robonet backup restore', 'get an app, or everything, back from a backup'],
      ],
      Nodes: [
        ['robonet node confirm NODE', 'let a new machine of yours in'],
        ['robonet node drain NODE', 'make a node safe to unplug for a while'],
        ['robonet node retire NODE', 'remove a node; `node forget` if it is dead'],
        ['robonet node take-over NODE', "start a dead node's apps from their copies"],
        ['robonet node restore NODE', 'give a reinstalled node its name and apps back'],
      ],
    },
    topics: helpTopics,
    examples: [
      ['robonet init home', 'create a mesh'],
      ['robonet join', 'join the mesh on this LAN'],
    ],
    cleanUpMsMax: 15_000,
    verbs: commandTree(groups),
  };
}
