/**
 * The state that the steps for one host share: the host's session, the inviting node, and the results of earlier steps.
 * `execute.ts` owns it; a step may set only the fields whose comments name that step.
 */
import type { Readable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Collected } from '#provisioner/escrow/collect.ts';
import type { EscrowStore } from '#provisioner/escrow/escrow-store.ts';
import type { AgentImage, Step } from '#provisioner/plan/step.ts';
import type { AgentInvitation, AgentStatus, Reply } from '#provisioner/sponsor/agent-replies.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import type { Command, CommandResult, Session } from '#provisioner/ssh/session.ts';

/** Progress events, for display only. */
export type Progress =
  | { readonly kind: 'step'; readonly step: Step; readonly index: number; readonly count: number }
  | { readonly kind: 'sent'; readonly bytes: number; readonly bytesAll: number; readonly bytesPerSecond: number }
  | { readonly kind: 'undoing'; readonly why: string }
  | { readonly kind: 'waiting'; readonly text: string }
  | { readonly kind: 'warning'; readonly text: string };

export interface HostRun {
  readonly label: string;
  /** The SSH destination, as `user@host:port`. */
  readonly destination?: string | undefined;
  /** The session on the host, which runs commands as root. */
  readonly target: Session;
  /** The node that invites the host; null if the host itself creates the mesh. */
  readonly sponsor: Sponsor | null;
  /** The inviting node's addresses, as `host:port`, at which the host can reach it. */
  readonly peers: readonly string[];
  readonly openImage: (image: AgentImage) => Readable;
  /** Inspects the host again, and returns whether the plan still applies. */
  readonly isAsPlanned: () => Promise<boolean>;
  readonly report: (progress: Progress) => void;
  readonly signal: AbortSignal;

  /** The store for next keys on this machine; null to leave the key on the host. */
  readonly escrow: EscrowStore | null;
  /** The warnings for the JSON result. Add to them only through `warn`, which also shows them to the user. */
  readonly warnings: string[];

  /** The path of the staging folder on the host. Set by open-staging, cleared by close-staging. */
  staging: string | null;
  /** The unused invitation, which a rollback revokes. Set by make-invitation, cleared by join-mesh. */
  invitation: AgentInvitation | null;
  /** The agent status that join-mesh or found-mesh printed, so that confirm-membership need not request it again. */
  reported: Reply<AgentStatus> | null;
  /** The new node's fingerprint and mesh, as the host reports them. Set by confirm-membership. */
  joined: { readonly fingerprint: string; readonly meshId: string; readonly meshName: string } | null;
  /** The new node's name in the mesh. Set by confirm-membership. */
  confirmedName: string | null;
  /** The next key that was moved into escrow. Set by escrow-next-key. */
  escrowed: Collected | null;
}

/** The staging folder, which the plan's order guarantees to exist. */
export function stagingOf(run: HostRun): string {
  if (run.staging === null)
    throw new Fault(ERROR_CODE.hostStepFailed, `the staging folder on ${run.label} is not open`);
  return run.staging;
}

/** Runs a fixed shell script on the host, with `parameters` as `$1`, `$2`, …. */
export function runScript(
  run: Pick<HostRun, 'target' | 'signal'>,
  script: string,
  parameters: readonly string[],
  more: Omit<Command, 'argv'> = {},
): Promise<CommandResult> {
  return run.target.run({
    signal: run.signal,
    ...more,
    argv: ['sh', '-c', script, 'robonet-provision', ...parameters],
  });
}

/** Like {@link runScript}, but throws unless it succeeds. */
export async function mustRun(
  run: HostRun,
  what: string,
  script: string,
  parameters: readonly string[],
  more: Omit<Command, 'argv'> = {},
): Promise<CommandResult> {
  const result = await runScript(run, script, parameters, more);
  if (result.exitCode !== 0)
    throw new Fault(
      ERROR_CODE.hostStepFailed,
      `${what} on ${run.label} failed (exit code ${result.exitCode ?? result.signal ?? 'unknown'}): ${lastWords(result)}`,
    );
  return result;
}

/** The tail of a program's output, for an error message. */
export function lastWords(result: CommandResult): string {
  const text = (result.stderr.trim() || result.stdout.trim()).split('\n').slice(-3).join(' / ');
  return text === '' ? 'no output' : text.slice(0, 400);
}

/** Shows the warning now, and keeps it for the JSON result. */
export function warn(run: HostRun, text: string): void {
  run.warnings.push(text);
  run.report({ kind: 'warning', text });
}
