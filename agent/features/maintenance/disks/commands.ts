import { nodeNames } from '#agent/cli/connection.ts';
import { notApproved, highRiskOptions } from '#agent/cli/options.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

const disk: VerbSpec = {
  name: 'disk',
  summary: "list a node's disks, or move its volumes, stored files and container images to one",
  description:
    'Apps run while their data is copied, and restart once at the end. The move goes on after Ctrl-C or a power cut. Choosing a disk from the list needs an approval, and the agent mounts that disk from then on. Choosing a folder needs root on that node.',
  arguments: [
    { form: '[folder]', text: 'a disk from the list, such as /dev/sda, or the folder where you have mounted one' },
  ],
  options: [
    { flags: '--on <node>', text: 'the node that has the disk (default: this one)', complete: nodeNames },
    { flags: '--erase', text: 'format the disk first, which deletes everything on it' },
    { flags: '--confirm <plan>', text: "erase without a prompt, by giving the disk's ID from the list" },
    { flags: '--system', text: 'move back to the system disk' },
    { flags: '--replace', text: 'the present disk is missing for good; refill from the other nodes' },
    { flags: '--resume', text: 'continue a move that has stopped' },
    { flags: '--cancel', text: 'give up a move, and stay on the present disk' },
    ...highRiskOptions,
  ],
  examples: [
    ['robonet store disk --on attic-pi', 'show the disk in use, and those that are plugged in'],
    ['robonet store disk /dev/sda --erase --on attic-pi', 'format a new disk, and move the data to it'],
    ['sudo robonet store disk /mnt/usb', 'move the data to a disk that you have mounted'],
  ],
  exits: [
    [EXIT.failed, 'the disk cannot be used'],
    [EXIT.partlyFailed, 'the data has moved, but a part could not be read and is lost'],
    [EXIT.unavailable, 'the data disk is missing, or the agent is not running'],
    notApproved,
  ],
  run: async (invocation, context) => (await import('./disk-command.ts')).disk(invocation, context),
};

export const commands: readonly CommandGroup[] = [{ parent: 'store', commands: [disk] }];
