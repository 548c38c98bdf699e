/**
 * Names for the error codes that code branches on: write `isFault(error, ERROR_CODE.noQuorum)`. The lint rule
 * `robonet/no-literal-error-code` refuses the number in its place. Add a name when a branch first needs it.
 *
 * The codes that features declare are named here too, because the provisioner and other features receive them in
 * error reports and may not import their declarations. `robonet explain CODE` describes each code.
 */
export const ERROR_CODE = {
  commandUnsupportedByNode: 'RN-ACT-001',
  holdKept: 'RN-ACT-006',

  agentNotRunning: 'RN-AGENT-001',
  agentTimeout: 'RN-AGENT-002',
  invalidRequest: 'RN-AGENT-008',
  unknownNode: 'RN-AGENT-019',
  invalidReleaseSignature: 'RN-AGENT-023',
  releaseForAnotherMachine: 'RN-AGENT-024',
  noReleaseSigningKey: 'RN-AGENT-026',
  cannotSelfUpdate: 'RN-AGENT-027',
  releaseDownloadFailed: 'RN-AGENT-028',

  appFilesNotCopied: 'RN-APP-003',

  unattendedUpdateStopped: 'RN-AUTOUPDATE-001',

  backupFolderBusy: 'RN-BACKUP-003',
  backupCredentialsRefused: 'RN-BACKUP-005',
  rcloneUnavailable: 'RN-BACKUP-006',
  backupTargetUnreachable: 'RN-BACKUP-007',
  backupTargetFull: 'RN-BACKUP-008',
  wrongRecoveryKey: 'RN-BACKUP-009',
  restoreUnfinished: 'RN-BACKUP-011',
  backupFailed: 'RN-BACKUP-012',
  resticUnavailable: 'RN-BACKUP-020',
  resticFailed: 'RN-BACKUP-021',

  invalidCommandLine: 'RN-CLI-001',
  unexpectedError: 'RN-CLI-002',
  interrupted: 'RN-CLI-003',

  configRolloutReverted: 'RN-CONFIG-003',

  fileNotServed: 'RN-FILE-001',
  noSpaceForFile: 'RN-FILE-002',
  fileTransferFailed: 'RN-FILE-003',

  promptTooLong: 'RN-FORGE-003',
  modelLoading: 'RN-FORGE-004',
  modelServerFailed: 'RN-FORGE-006',
  invalidModelRequest: 'RN-FORGE-007',
  tokenLimitReached: 'RN-FORGE-009',

  imageForAnotherArchitecture: 'RN-IMAGE-002',
  invalidContainerImage: 'RN-IMAGE-006',
  noSpaceForImage: 'RN-IMAGE-007',

  ingressAddressUnusable: 'RN-INGRESS-001',

  nodeHasOnlyCopies: 'RN-MEMBER-001',

  invitationMalformed: 'RN-MESH-006',
  invitationNotAccepted: 'RN-MESH-007',
  invitationExpired: 'RN-MESH-008',
  invitationUsed: 'RN-MESH-009',
  differentMeshAnswered: 'RN-MESH-010',
  noMemberFound: 'RN-MESH-011',
  joinDenied: 'RN-MESH-013',
  unexpectedFingerprint: 'RN-MESH-017',
  noQuorum: 'RN-MESH-019',
  peerTimeout: 'RN-MESH-021',
  peerRefused: 'RN-MESH-022',
  noLinkToPeer: 'RN-MESH-023',
  messageTooLarge: 'RN-MESH-025',
  membershipChangeImpossible: 'RN-MESH-027',
  stateDirectoryInUse: 'RN-MESH-029',
  nodeNotPermitted: 'RN-MESH-030',
  nodeStopped: 'RN-MESH-032',
  removedFromMesh: 'RN-MESH-034',
  peerClosedConnection: 'RN-MESH-035',
  leaderChanged: 'RN-MESH-036',
  commandOutcomeUnknown: 'RN-MESH-037',
  commandResponseLost: 'RN-MESH-038',
  approvalNotGranted: 'RN-MESH-072',
  unknownApprovalRequest: 'RN-MESH-073',
  nodeCannotApprove: 'RN-MESH-074',
  stateFileUnwritable: 'RN-MESH-102',
  diskDataCorrupted: 'RN-MESH-103',
  stateFileTooLarge: 'RN-MESH-104',
  diskFull: 'RN-MESH-106',
  meshVersionTooOld: 'RN-MESH-110',
  operatorKeyUnavailable: 'RN-MESH-130',
  operatorNotPermitted: 'RN-MESH-131',
  nodeNotKnownMember: 'RN-MESH-132',
  requestDiffersFromCommand: 'RN-MESH-134',
  streamCutOff: 'RN-MESH-170',
  streamClosed: 'RN-MESH-171',
  streamNotOffered: 'RN-MESH-173',

  storedFileNotFound: 'RN-OBJECT-001',
  noIntactCopy: 'RN-OBJECT-003',
  invalidFileStoreRequest: 'RN-OBJECT-005',
  localFileUnusable: 'RN-OBJECT-006',
  fileStoreBackupUnusable: 'RN-OBJECT-008',
  fileStoreDiskMissing: 'RN-OBJECT-010',

  anotherOperationRunning: 'RN-OPERATION-001',
  operationNotAuthorized: 'RN-OPERATION-003',
  operationCancelled: 'RN-OPERATION-005',

  poolRequestRefused: 'RN-POOL-002',
  noPoolCoordinator: 'RN-POOL-003',
  poolsFull: 'RN-POOL-004',
  poolWaitFailed: 'RN-POOL-006',

  hostUnreachable: 'RN-PROV-001',
  hostKeyChanged: 'RN-PROV-002',
  hostKeyUnknown: 'RN-PROV-003',
  knownHostsUnreadable: 'RN-PROV-004',
  hostKeyRevoked: 'RN-PROV-005',
  loginRefused: 'RN-PROV-006',
  hostConnectionLost: 'RN-PROV-008',
  hostCommandTimeout: 'RN-PROV-009',
  sudoPasswordRefused: 'RN-PROV-011',
  hostInAnotherMesh: 'RN-PROV-017',
  noMeshToJoin: 'RN-PROV-022',
  hostIdentityUnconfirmed: 'RN-PROV-025',
  provisionInterrupted: 'RN-PROV-031',
  hostBeingProvisioned: 'RN-PROV-037',
  imageToolFailed: 'RN-PROV-072',
  systemImageUnusable: 'RN-PROV-073',
  cardDisappeared: 'RN-PROV-075',
  cardVerificationFailed: 'RN-PROV-076',
  voterCannotLeave: 'RN-PROV-080',
  replacementFailed: 'RN-PROV-090',

  secretNotReadable: 'RN-SECRET-002',

  serviceNotFound: 'RN-SERVICE-001',
  serviceDefinitionRefused: 'RN-SERVICE-002',
  serviceUnhealthy: 'RN-SERVICE-003',
  serviceProtected: 'RN-SERVICE-004',

  storeHasNoQuorum: 'RN-STORE-005',
  storeWriteOutcomeUnknown: 'RN-STORE-006',
  storeBusy: 'RN-STORE-009',

  noNodeMeetsRequirements: 'RN-TASK-001',
  noNodeAcceptsTask: 'RN-TASK-002',
  invalidTask: 'RN-TASK-003',
  taskLimitReached: 'RN-TASK-005',
  taskNotFound: 'RN-TASK-006',

  pageOutOfDate: 'RN-UI-002',
  browserNotPaired: 'RN-UI-003',
  cardSetupRefused: 'RN-UI-020',

  speechEngineFailed: 'RN-VOICE-004',

  volumeNotFound: 'RN-VOLUME-001',
  volumeChangeRefused: 'RN-VOLUME-002',
  volumeDataUnavailable: 'RN-VOLUME-003',

  invalidWorkflow: 'RN-WORKFLOW-001',
} as const;
