import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  storedFileNotFound: {
    code: ERROR_CODE.storedFileNotFound,
    title: 'the object does not exist',
    why: 'Nothing was stored under this name, or it was deleted. Names are case-sensitive.',
    ...NOTHING_CHANGED,
    ...inTerminal('Run `robonet store ls` to see the names, or `robonet store versions NAME` for deleted versions.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  tooFewStorageNodes: {
    code: 'RN-OBJECT-002',
    title: 'too few nodes can store the object',
    why: 'A write needs two nodes that are reachable and have room, or one in a mesh of one.',
    effect: 'Nothing was stored. Earlier versions are unchanged.',
    changedNothing: true,
    ...advise`Check the nodes with ${listing('store status')}. ${inTerminal('To store a single copy for now, add --accept-risk.')}`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  noIntactCopy: {
    code: ERROR_CODE.noIntactCopy,
    title: 'no intact copy is reachable',
    why: 'Every node that holds a part of the object is offline or has a damaged copy.',
    effect: 'The read stopped. No wrong data was returned.',
    ...advise`Start the nodes that ${listing('store status')} shows as offline, or restore the object from a backup.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  fileStoreKeyMissing: {
    code: 'RN-OBJECT-004',
    title: 'this node does not have the store key',
    why: 'Only members that may start work get the key. The others hold encrypted data that they cannot read.',
    ...NOTHING_CHANGED,
    ...inTerminal('Use another node, or run `robonet node verify NODE` on a verified member.'),
    retry: 'later',
    exit: EXIT.notPermitted,
  },
  invalidFileStoreRequest: {
    code: ERROR_CODE.invalidFileStoreRequest,
    title: 'the request is not valid',
    why: 'A name, size, range or part is outside what the store accepts.',
    ...NOTHING_CHANGED,
    ...advise`Correct it and try again. ${inTerminal('`robonet store --help` shows examples.')}`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  localFileUnusable: {
    code: ERROR_CODE.localFileUnusable,
    title: 'a local file cannot be used',
    why: 'The command reads and writes files as the user who runs it.',
    effect: 'That file was not transferred. Files that were finished before are complete.',
    next: 'Check the path, its permissions and the free space, then run the command again. A download resumes from a hidden .part file beside its target.',
    retry: 'never',
    exit: EXIT.failed,
  },
  fileStoreDiskUnwritable: {
    code: 'RN-OBJECT-007',
    title: "this node's disk cannot be written",
    why: 'Every node keeps an index of all objects. Without it, the node would serve outdated listings.',
    effect: 'Data on the other nodes is not affected.',
    ...inTerminal('Use another node, and check this one with `robonet doctor`.'),
    retry: 'later',
    exit: EXIT.unavailable,
  },
  fileStoreIndexIncomplete: {
    code: 'RN-OBJECT-009',
    title: "this node's index of the store is incomplete",
    why: 'The index was lost or damaged, or the node is new. Until it has all records again, a listing would leave objects out.',
    effect: 'Nothing was changed, and this node deletes no data meanwhile.',
    changedNothing: true,
    ...advise`Use another node, or wait. ${listing('store status')} says what the rebuild is waiting for.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  fileStoreDiskMissing: {
    code: ERROR_CODE.fileStoreDiskMissing,
    title: "the store's disk is missing",
    why: 'The disk that held the store on this node is not mounted. The node does not write to its system disk instead.',
    effect: 'Nothing was changed. The other nodes keep working.',
    changedNothing: true,
    ...advise`Mount the disk; the store then resumes by itself. ${inTerminal('If the disk is gone for good, run `sudo robonet store disk --replace` with a new folder or --system.')}`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  dataMoveRefused: {
    code: 'RN-OBJECT-011',
    title: 'the node cannot move its data to this disk',
    why: 'A data disk must be mounted, writable for the agent, and have room for what this node holds.',
    effect: '`robonet store disk` shows where the data is.',
    next: 'Check the disk with `df -h FOLDER`, then run the command again; it resumes.',
    retry: 'never',
    exit: EXIT.failed,
  },
  fileStoreBackupUnusable: {
    code: ERROR_CODE.fileStoreBackupUnusable,
    title: 'the backup or recovery key cannot be used',
    why: 'A backup is encrypted with the key of the store that it was made from.',
    ...NOTHING_CHANGED,
    next: 'Give the folder of the backup, and the recovery key of the mesh that made it.',
    retry: 'never',
    exit: EXIT.badInput,
  },
});

export function notFound(name: string, version?: string): Fault {
  if (version === undefined) return new Fault(errors.storedFileNotFound, `there is no object "${name}"`);
  return new Fault(
    errors.storedFileNotFound,
    `"${name}" has no content with version ${version}; if that was pruned, purged or has expired, a backup may have it`,
    {
      next: inTerminal(
        'List its versions with `robonet store versions NAME`, or run `robonet backup restore --files NAME --from FOLDER --as-of TIME`.',
      ),
    },
  );
}
