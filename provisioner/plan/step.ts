/**
 * The provisioning steps, as idempotent, printable data. Each kind declares its preconditions and postconditions, from which `planner.ts` derives the
 * order.
 */
import type { AgentArch } from '#provisioner/inspect/judge.ts';
import type { Manifest } from '#provisioner/target/manifest.ts';
import type { HostSettingName } from './host-settings.ts';
import type { NodeClass } from '#mesh/node/state/views.ts';

/** The executable that is to run on the target. */
export interface AgentImage {
  readonly arch: AgentArch;
  readonly bytes: number;
  readonly gzipBytes: number;
  /** The size of the zstd file. Present only when that file is sent instead of the gzip file. */
  readonly zstdBytes?: number;
  readonly sha256: string;
}

/** The compressed file that is sent, and the program that unpacks it. */
export function archiveOf({ arch, gzipBytes, zstdBytes }: AgentImage): {
  readonly name: string;
  readonly bytes: number;
  readonly tool: 'gzip' | 'zstd';
} {
  return zstdBytes === undefined
    ? { name: `robonet-linux-${arch}.gz`, bytes: gzipBytes, tool: 'gzip' }
    : { name: `robonet-linux-${arch}.zst`, bytes: zstdBytes, tool: 'zstd' };
}

/**
 * One provisioning step. In `join-mesh` and `found-mesh`, `manifest` is the completed manifest, which is written on
 * success; it is null for a manually installed agent.
 */
export type Step =
  | { readonly kind: 'clear-leftovers'; readonly paths: readonly string[] }
  | { readonly kind: 'install-podman' }
  | { readonly kind: 'configure-host'; readonly settings: readonly HostSettingName[] }
  | { readonly kind: 'open-staging'; readonly createsFolder: boolean }
  | { readonly kind: 'push-agent'; readonly image: AgentImage }
  | { readonly kind: 'verify-agent'; readonly image: AgentImage }
  | { readonly kind: 'write-manifest'; readonly manifest: Manifest }
  | { readonly kind: 'install-executable' }
  | { readonly kind: 'set-class'; readonly nodeClass: NodeClass }
  | { readonly kind: 'upgrade-agent' }
  | { readonly kind: 'install-service'; readonly created: readonly string[]; readonly purge: boolean }
  | { readonly kind: 'make-invitation'; readonly label: string }
  | { readonly kind: 'join-mesh'; readonly manifest: Manifest | null }
  | { readonly kind: 'found-mesh'; readonly name: string; readonly manifest: Manifest | null }
  | { readonly kind: 'confirm-membership' }
  | { readonly kind: 'escrow-next-key'; /** On this machine. */ readonly folder: string }
  | { readonly kind: 'close-staging' };

export type StepKind = Step['kind'];
export type StepOf<Kind extends StepKind> = Extract<Step, { kind: Kind }>;

/** The preconditions and postconditions of steps. */
export type Condition =
  | 'clean'
  | 'podman'
  | 'configured'
  | 'staging'
  | 'pushed'
  | 'verified'
  | 'manifest'
  | 'executable'
  | 'class'
  | 'upgraded'
  | 'service'
  | 'invitation'
  | 'member'
  | 'confirmed'
  | 'escrowed'
  | 'closed';

/** Each step's preconditions and postcondition. `join-mesh` and `found-mesh` have the same postcondition. */
export const contracts: Readonly<
  Record<StepKind, { readonly needs: readonly Condition[]; readonly gives: Condition }>
> = {
  'clear-leftovers': { needs: [], gives: 'clean' },
  'configure-host': { needs: [], gives: 'configured' },
  'install-podman': { needs: [], gives: 'podman' },
  'open-staging': { needs: ['clean'], gives: 'staging' },
  'push-agent': { needs: ['staging'], gives: 'pushed' },
  'verify-agent': { needs: ['pushed'], gives: 'verified' },
  'write-manifest': { needs: ['staging'], gives: 'manifest' },
  'install-executable': { needs: ['verified', 'manifest'], gives: 'executable' },
  'set-class': { needs: ['executable', 'manifest'], gives: 'class' },
  'upgrade-agent': { needs: ['verified'], gives: 'upgraded' },
  'install-service': { needs: ['executable', 'manifest'], gives: 'service' },
  // Invite as late as possible, so that a host that fails earlier uses no invitation.
  'make-invitation': { needs: ['service'], gives: 'invitation' },
  'join-mesh': { needs: ['staging', 'service', 'invitation'], gives: 'member' },
  'found-mesh': { needs: ['staging', 'service'], gives: 'member' },
  'confirm-membership': { needs: ['member'], gives: 'confirmed' },
  // The host is a member by now, so later failures roll nothing back.
  'escrow-next-key': { needs: ['confirmed'], gives: 'escrowed' },
  'close-staging': { needs: ['confirmed', 'escrowed'], gives: 'closed' },
};
