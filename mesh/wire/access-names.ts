/** Names that log entries and snapshots use for what the owner allows a member. */

export const ADMISSION_KINDS = ['verified', 'invited', 'unattended'] as const;
export type AdmissionKind = (typeof ADMISSION_KINDS)[number];

/** Sensitive data that the owner can allow a named member to receive before it has earned the trust for it. */
export const GRANTS = ['private-prompts', 'audio', 'secrets'] as const;
export type Grant = (typeof GRANTS)[number];

/** Where everyday rights come from: `strict` ignores admission and uses the trust level alone. */
export const RIGHTS_POLICIES = ['admission', 'strict'] as const;
export type RightsPolicy = (typeof RIGHTS_POLICIES)[number];
