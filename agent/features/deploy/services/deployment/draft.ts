/** What the parts of a plan share while it is made. */
import type { RestrictedEdit } from '../public/compose/restricted-edit.ts';
import type { DeploymentPlan, DockerVolume, Effect } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { NewSecret } from '#agent/features/security/secrets/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Parts } from '../cluster/parts.ts';
import type { SourceReference } from '../records/records.ts';

export interface StepContext {
  readonly signal: AbortSignal;
  readonly report: (text: string) => void;
}

/** Runs before the commit. It can be repeated, and changes nothing that runs. */
export type Step = (context: StepContext) => Promise<void>;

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
  namesLoopback?: boolean | undefined;
  /** Set if the source has stored private files that `by` may not read. */
  restrictedEdit?: RestrictedEdit;
  /** Set if the app moves in from Docker. */
  fromDocker?: readonly DockerVolume[] | undefined;
  /** No node has it yet. It is stored with the commit, or just before. */
  newSecret?: NewSecret;
  /** By its name in the Compose file, each volume that has another name in the mesh. */
  renamed?: ReadonlyMap<string, string>;
  /** The images that a dry run has not built. */
  unbuilt?: readonly string[] | undefined;
  /** The snapshot on which the new version starts. */
  restore?: string | undefined;
  /** Undefined keeps the present source, and null is none. A step may set it. */
  source?: SourceReference | null | undefined;
}
