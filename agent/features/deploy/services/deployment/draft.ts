/** The state that the parts of the planner share while they build a deployment's plan. */
import type { RestrictedEdit } from '../public/compose/restricted-edit.ts';
import type { DeploymentPlan, DockerVolume, Effect, MoveIn } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { NewSecret } from '#agent/features/security/secrets/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Overrides } from '../records/overrides.ts';
import type { Transaction } from '#mesh/store/types.ts';
import type { Change } from '../records/history.ts';
import type { SourceReference } from '../records/records.ts';

export interface StepContext {
  readonly signal: AbortSignal;
  readonly report: (text: string) => void;
}

/** Work that runs before a deployment's commit. A step can be repeated, and changes nothing that is running. */
export type Step = (context: StepContext) => Promise<void>;

/** What a new definition takes over from the app that it replaces under another name. */
export interface Succession {
  readonly from: string;
  readonly history: readonly Change[];
  readonly previous: ServiceSpec | null;
  /** The checks and writes that end the earlier app. */
  readonly own: Transaction<unknown>;
  /** The checks and writes of other features, with full keys. */
  readonly others: Transaction;
}

export interface Draft {
  readonly parts: Parts;
  readonly name: string;
  readonly by: Principal;
  /** The platform with the rights of `by`. */
  readonly acting: Platform;
  readonly signal: AbortSignal;
  readonly current: ServiceSpec | undefined;
  readonly effects: Effect[];
  readonly imports: (DeploymentPlan['imports'][number] & { readonly isRequired: boolean })[];
  readonly steps: Step[];
  /** True if the source is the stored one, with changes. */
  isEdit?: boolean;
  /** The settings from commands that the new definition has. Set only if it is made from a file. */
  overrides?: Overrides;
  moveIn?: MoveIn | undefined;
  /** The source's `fetched`. It is never stored, because a hash lets a reader test a guess at a private file. */
  fetched?: Readonly<Record<string, string>> | undefined;
  /** The node that has the app's live folders, if the source comes from there. */
  folderNode?: string | undefined;
  /** The node whose single files get the app's contents back, if the source comes from there. */
  fileNode?: string | undefined;
  /** The folders that each resolved image declares as volumes, by digest. An image that cannot be read now is absent. */
  readonly imageVolumes: Map<string, readonly string[]>;
  /** Set if the source has stored private files that `by` may not read. */
  restrictedEdit?: RestrictedEdit;
  /** A stored version whose values `by` may not read, and which the new version gives to another program. */
  unreadableOrigin?: ServiceSpec | undefined;
  /** The app's existing Docker volumes. Set only if the app is moving in from Docker. */
  fromDocker?: readonly DockerVolume[] | undefined;
  /** A secret that no node has yet. The secret is stored with the commit, or just before it. */
  newSecret?: NewSecret;
  /** The private values of the new version. Set only if it is made from Compose files. */
  privateValues?: ReadonlyMap<string, string>;
  /** The keys of the private values of which the stored Compose file has a part. */
  partlyPrivate?: ReadonlySet<string>;
  /** The name in the mesh of each renamed volume, keyed by its name in the Compose file. */
  renamed?: ReadonlyMap<string, string>;
  /** The images that a dry run has not built. */
  unbuilt?: readonly string[] | undefined;
  /** The images that replace those of the source, by container. */
  images?: Readonly<Record<string, string>> | undefined;
  /** Set if the app is being renamed. The step that stops it sets this anew. */
  succession?: Succession;
  /** The snapshot on which the new version starts. */
  restore?: string | undefined;
  /**
   * The source to store with the deployment. Undefined keeps the present source, and null means no source. A step may
   * set this field.
   */
  source?: SourceReference | null | undefined;
}
