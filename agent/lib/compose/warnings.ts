/**
 * Every warning about a Compose project, with its class. A Compose file means what it means under Docker, so a warning
 * never excuses a difference that can lose data, expose something, cut off clients or change a result. The translation
 * does what Docker does, or refuses the file with `Findings.error`.
 */

/**
 * - `mistake`: roboNet does what the file says, but the author probably meant something else. Every deployment says so.
 * - `harmless`: roboNet differs from Docker without harm. Only `app config` and an app's first deployment say so.
 * - `harmful`: a fault of roboNet. Add no warning of this class.
 */
export type WarningClass = 'mistake' | 'harmless' | 'harmful';

export const WARNINGS = {
  unsetVariable: 'mistake',
  convertedNumber: 'mistake',
  unnamedOverride: 'mistake',
  unknownMountOption: 'mistake',
  commandWithoutShell: 'mistake',
  misspeltSettings: 'mistake',
  unusedRename: 'mistake',
  portsWithoutNetwork: 'mistake',
  missingPath: 'mistake',

  balenaRestart: 'harmless',
  balenaBus: 'harmless',
  balenaLabel: 'harmless',
  firstPortOfRange: 'harmless',
  dockerAddress: 'harmless',
  sharedRollout: 'harmless',
  ignoredKey: 'harmless',

  writableFileCopied: 'harmful',

  externalVolumeEmpty: 'harmful',

  externalNetwork: 'harmful',

  joinedNetworks: 'harmful',

  dockerSocket: 'harmful',
  nestedVolume: 'harmful',
  exchangeFolder: 'harmful',
  tmpfsOption: 'harmful',
  environmentFileInVolume: 'harmful',
  models: 'harmful',
  scale: 'harmful',
  unsupportedBuild: 'harmful',
  stopTimeout: 'harmful',
  extraHost: 'harmful',
  securityOption: 'harmful',
  readOnly: 'harmful',
  capabilities: 'harmful',
} as const satisfies Record<string, WarningClass>;

export type WarningKind = keyof typeof WARNINGS;
