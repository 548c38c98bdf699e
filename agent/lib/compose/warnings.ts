/**
 * Every warning about a Compose project, with its class. A Compose file means what it means under Docker, so no warning
 * excuses a difference that can lose data, expose something, cut off clients or change a result. The translation does
 * what Docker does, or refuses the file.
 */

/**
 * - `mistake`: the file probably does not say what its author means. Every deployment says so.
 * - `harmless`: roboNet differs from Docker without harm. Only `app config` and an app's first deployment say so.
 * - `asked`: the app loses something that its owner may not need. The deployment that introduces it asks first.
 * - `refused`: the difference would do harm, and roboNet cannot avoid it. The warning is an error.
 */
export type WarningClass = 'mistake' | 'harmless' | 'asked' | 'refused';

export const WARNINGS = {
  unsetVariable: 'mistake',
  convertedNumber: 'mistake',
  unnamedOverride: 'mistake',
  unknownMountOption: 'mistake',
  commandWithoutShell: 'mistake',
  misspeltSettings: 'mistake',
  unusedRename: 'mistake',
  cronPattern: 'mistake',
  inactiveSchedule: 'mistake',
  unreadJobLabel: 'mistake',
  ignoredFailure: 'mistake',
  portsWithoutNetwork: 'mistake',
  missingPath: 'mistake',
  exchangeFolder: 'mistake',
  privateFile: 'mistake',

  balenaRestart: 'harmless',
  balenaBus: 'harmless',
  balenaLabel: 'harmless',
  firstPortOfRange: 'harmless',
  dockerAddress: 'harmless',
  sharedRollout: 'harmless',
  fileOnEachNode: 'harmless',
  ignoredKey: 'harmless',
  dockerSocket: 'harmless',
  imageInsteadOfBuild: 'harmless',

  lostRoute: 'asked',

  unsupportedKey: 'refused',
  unsupportedBuild: 'refused',
  labelsForDocker: 'refused',
  networkAddress: 'refused',
  replicas: 'refused',
  stopTimeout: 'refused',
  securityProfile: 'refused',
  logDriver: 'refused',
  tmpfsOption: 'refused',
} as const satisfies Record<string, WarningClass>;

export type WarningKind = keyof typeof WARNINGS;

/** Whether a warning is also shown for an app that is deployed already. */
export const isRepeated = ({ kind }: { readonly kind: WarningKind }): boolean =>
  !['harmless', 'asked'].includes(WARNINGS[kind]);

/** Returns the texts of the warnings that a deployment asks about. */
export const questionsIn = (
  warnings: readonly { readonly kind: WarningKind; readonly text: string }[],
): readonly string[] => [...new Set(warnings.flatMap(({ kind, text }) => (WARNINGS[kind] === 'asked' ? text : [])))];
