/** Checks and prepares the containers that `app run` starts beside an app's own. The app's definition stays as it is. */
import { isDeepStrictEqual } from 'node:util';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ContainerGroup } from '#agent/platform/workloads/containers.ts';
import type { GuestWorkload } from '#agent/platform/workloads/workloads.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Parts } from '../cluster/parts.ts';
import { checkPushers } from '../deployment/container-definition.ts';
import { bundlesIn } from '../public/containers.ts';
import { refused } from '../public/errors.ts';
import { approvalOf, type Guest, type GuestApproval } from '../public/guest.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { decryptUpload } from '../public/uploads.ts';
import { mapRecord } from '../public/values.ts';
import { withVariables } from '../records/node-selectors.ts';
import type { Assignment } from '../records/records.ts';
import { prepareGroup } from '../replicas/local-containers.ts';
import type { LocalReplicas } from '../replicas/local-replicas.ts';
import { workloadOf } from '../replicas/supervisor.ts';

/** How long an approval waits for its run. */
const APPROVAL_MS = 10 * MINUTE;

export class Guests {
  readonly #parts: Parts;
  readonly #local: LocalReplicas;
  /** The monotonic time at which each unused approval expires, by its JSON. */
  readonly #approved = new Map<string, number>();

  constructor(parts: Parts, local: LocalReplicas) {
    this.#parts = parts;
    this.#local = local;
  }

  /** Call this only for an approved high-risk command. Returns a line for the audit. */
  allow(approval: GuestApproval): string {
    this.#approved.set(canonicalJson(approval), this.#parts.platform.clock.mono() + APPROVAL_MS);
    return `${approval.container} of ${approval.name} may run once with ${approval.grants.join(', ')}`;
  }

  /** `by` may run commands in the app. Throws unless the guest needs no more than that, or was approved. */
  async prepare(name: string, guest: Guest, by: Principal): Promise<GuestWorkload> {
    const { platform } = this.#parts;
    const present = this.#local.running().find(({ assignment }) => assignment.name === name)?.assignment;
    const containers = present?.spec.containers;
    if (present === undefined || containers === undefined)
      throw refused(`${name} has no containers on this node`, inTerminal(`See \`robonet app ps ${name}\`.`));
    if (Object.hasOwn(containers, guest.name))
      throw refused(`${name} has a container ${guest.name} already`, 'Try again.');
    const twin = twinOf(present, guest);
    if (await checkPushers(this.#parts, name, { ...present.spec, containers: { [guest.name]: guest.spec } }, by))
      throw refused(`the image ${guest.spec.image} was pushed without an admin's key`, 'Push it again as an admin.');
    const secrets = await this.#local.admitCommand(present);
    this.#useApproval(name, guest);

    const own: ContainerSpec = { ...guest.spec, ports: undefined, dependsOn: undefined, restartWith: undefined };
    const assignment = withVariables({
      ...present,
      spec: { ...present.spec, containers: { ...containers, [guest.name]: own } },
    });
    const group = withDecryptedFiles(await prepareGroup(platform, assignment), guest);
    const paths = await this.#furtherVolumes(present, guest);
    return { name: guest.name, twin, workload: { ...workloadOf(assignment, secrets), group, volumes: { paths } } };
  }

  #useApproval(name: string, guest: Guest): void {
    const needed = approvalOf(name, guest);
    if (needed === undefined) return;
    const expiry = this.#approved.get(canonicalJson(needed)) ?? -Infinity;
    this.#approved.delete(canonicalJson(needed));
    if (this.#parts.platform.clock.mono() > expiry)
      throw refused(
        `${guest.name} is not approved to run with ${needed.grants.join(', ')}`,
        inTerminal('Run it with `robonet app run`.'),
      );
  }

  /** Creates the volumes that only the guest mounts. They are kept with the app's, as under Docker Compose. */
  async #furtherVolumes(present: Assignment, guest: Guest): Promise<Readonly<Record<string, string>>> {
    const { name, spec } = present;
    const own = Object.values(spec.volumes ?? {});
    const mounted = (guest.spec.mounts ?? []).flatMap((mount) => (mount.type === 'volume' ? mount.source : []));
    const further = mounted.filter((volume) => !Object.hasOwn(spec.volumes ?? {}, volume));
    if (further.length === 0) return {};
    if (own.length === 0)
      throw refused(
        `${guest.name} needs the volume ${further.join(', ')}, and ${name} has no volumes`,
        inTerminal('Mount it in one of the running services too, and run `robonet app up`.'),
      );
    // A local volume would tie a replicated app to its node.
    const settings = own.find(({ copies }) => copies !== 1) ?? { copies: 1 };
    const volumes: ServiceSpec['volumes'] = {
      ...spec.volumes,
      ...Object.fromEntries(further.map((each) => [each, settings])),
    };
    const attached = await this.#parts.volumes.attach({ ...present, spec: { ...spec, volumes } });
    if (attached instanceof Wait) throw refused(`${guest.name} cannot start now: ${attached.detail}`, 'Try again.');
    return attached?.paths ?? {};
  }
}

function withDecryptedFiles(group: ContainerGroup, { spec, filesKey }: Guest): ContainerGroup {
  if (filesKey === undefined) return group;
  const uploaded = bundlesIn(spec);
  const bundles = mapRecord(group.bundles, (files, digest) =>
    uploaded.includes(digest) ? decryptUpload(files, filesKey) : files,
  );
  return { ...group, bundles };
}

/** Returns a container on the same networks, whose place in the app's firewall the guest takes. */
function twinOf({ name, spec: { containers = {} } }: Assignment, guest: Guest): string | undefined {
  if (guest.spec.network !== undefined) return undefined;
  const networksOf = ({ networks = [`${name}_default`] }: ContainerSpec): readonly string[] => networks.toSorted();
  const [twin] =
    Object.entries(containers).find(
      ([, each]) => each.network === undefined && isDeepStrictEqual(networksOf(each), networksOf(guest.spec)),
    ) ?? [];
  if (twin !== undefined) return twin;
  throw refused(
    `no container of ${name} is on exactly the networks of ${guest.name}`,
    `Give ${guest.name} the \`networks\` or the \`network_mode\` of a running service.`,
  );
}
