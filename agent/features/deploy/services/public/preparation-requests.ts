/** The high-risk commands that give a node what it lacks. Pure. */
import type { Api, Declared, InputOf, OutputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { secretTitle, secretTitles } from '#mesh/approvals/secret-titles.ts';

/**
 * The most secrets in one request. The input of an operation has at most 2 KB, and a secret's name at most 63
 * characters.
 */
const SECRETS_PER_REQUEST = 26;

type Needs = OutputOf<Api['services.node-needs']>;

interface PreparationRequest {
  readonly operation: {
    readonly name: 'services.prepare-node';
    readonly input: InputOf<Declared<'highRiskCommands'>['services.prepare-node']>;
    readonly nodes: string[];
  };
  /** What the request does, as a verb phrase that can follow "would". */
  readonly what: string;
}

export function requireReaders({ secrets }: Needs): void {
  const unreadable = secrets.find(({ from }) => from === null);
  if (unreadable !== undefined)
    throw new Fault(
      ERROR_CODE.noLinkToPeer,
      `no verified node that can read ${secretTitle(unreadable.name)} is online`,
      {
        next: 'Start one, or set the secret again.',
      },
    );
}

export function preparationRequests(needs: Needs): readonly PreparationRequest[] {
  const { node, name } = needs;
  const length = Math.max(Number(needs.packages), Math.ceil(needs.secrets.length / SECRETS_PER_REQUEST));
  return Array.from({ length }, (_, index) => {
    const batch = needs.secrets.slice(index * SECRETS_PER_REQUEST, (index + 1) * SECRETS_PER_REQUEST);
    const secrets = batch.map((secret) => secret.name);
    const packages = needs.packages && index === 0;
    const steps = [
      ...(packages ? [`install Podman, btrfs-progs and restic on ${name}`] : []),
      ...(secrets.length > 0 ? [`let ${name} read ${secretTitles(secrets).join(', ')}`] : []),
    ];
    const nodes = [...(packages ? [node] : []), ...new Set(batch.flatMap(({ from }) => from ?? []))];
    const input = { node, name, packages, secrets };
    return { operation: { name: 'services.prepare-node', input, nodes }, what: steps.join(', and ') };
  });
}
