/** Completes and checks the containers of a definition before it is stored. */
import { keepsUnapprovedUlimits } from '../public/migrations.ts';
import {
  isBoundToNode,
  startOrder,
  type ContainerSpec,
  ulimitGrants,
} from '#agent/platform/workloads/container-spec.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { effectiveContainers, imagesOf, secretValuesOf } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { refused } from '../public/errors.ts';
import { devicesOf, isTiedToNode } from '../placement/devices.ts';
import { isUsbId } from '#agent/lib/facts/device-names.ts';
import type { Parts } from '../cluster/parts.ts';
import { rankNodes, withoutSecret } from '../cluster/rank-nodes.ts';
import { assert } from '#core/errors/assert.ts';

/**
 * Validates a definition's containers and returns the completed definition. Marks raised ulimits as needing a grant,
 * and ties a service with a host path or a generic device path to its nodes.
 */
export function completeContainers(
  parts: Parts,
  name: string,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  pendingSecret: string | undefined,
): ServiceSpec {
  if (spec.containers === undefined && devicesOf(spec).some(isUsbId))
    throw refused(
      'only a container can name a device by its USB identity',
      inTerminal('Use another of its paths from `robonet node NAME`.'),
    );
  const stray = Object.entries(spec.schedules ?? {}).find(
    ([, each]) => !Object.hasOwn(spec.containers ?? {}, each.container),
  );
  if (stray !== undefined)
    throw refused(`the schedule ${stray[0]} names the container ${stray[1].container}, which does not exist`);
  if (spec.containers === undefined) return spec;
  check(spec);
  const containers: Record<string, ContainerSpec> = {};
  for (const [key, each] of Object.entries(spec.containers)) {
    const earlier = before?.containers?.[key];
    assert(each.pin !== undefined, 'the planner has pinned each image');
    const granted = !keepsUnapprovedUlimits(earlier, each) &&
      ulimitGrants(each).size > 0 && { hasGrantedUlimits: true };
    containers[key] = { ...each, ...granted };
  }
  const pinned = { ...spec, containers };
  if (spec.on.length > 0 || !isTiedToNode(parts.platform.members.list(), spec, before)) return pinned;
  if (before !== undefined && before.on.length > 0 && isBoundToNode(effectiveContainers(before)))
    return { ...pinned, on: before.on };
  return { ...pinned, on: chooseNodes(parts, name, withoutSecret(pinned, pendingSecret)) };
}

/**
 * Checks a protected service for new images that were pushed without an admin's key. Any member can push an image under
 * a new tag, and an admin's signature must not give it the service's secrets and data unnoticed. Throws for an admin's
 * request, and otherwise returns whether there is such an image.
 */
export async function checkPushers(
  { platform, records, permissions }: Parts,
  name: string,
  spec: ServiceSpec,
  by: Principal,
): Promise<boolean> {
  if (spec.containers === undefined || !permissions.protects(name, spec, by)) return false;
  const current = records.definitions.local.get(name)?.value.spec;
  const deployed = [
    current,
    ...Object.values(records.placementOf(name).versions),
    ...(current === undefined
      ? records
          .historyOf(name)
          .slice(-2)
          .map((each) => each.spec)
      : []),
  ];
  // The images of an app from Docker have had its data all along. The plan names who copied them.
  const isFromDocker = current !== undefined && records.deploymentsOf(name).dockerNode !== undefined;
  const accepted =
    permissions.isProtected(name) || isFromDocker
      ? deployed.flatMap((each) => (each == null ? [] : imagesOf(each)))
      : [];
  const images = await platform.use('images');
  for (const { image, pin } of Object.values(spec.containers)) {
    const pusher = pin === undefined || accepted.includes(pin.digest) ? undefined : images.pusherOf(image, pin.digest);
    if (pusher === undefined) continue;
    const text = `${pusher} pushed the image ${image} without an admin's key`;
    if (!platform.authority.actsAsAdmin(by)) return true;
    throw refused(
      `${name} is protected, and ${text}`,
      advise`${inTerminal(`Push it yourself, or fetch it with \`robonet image pull ${image}\`.`)} To trust that image, name it as ${image}@${pin?.digest ?? ''}.`,
    );
  }
  return false;
}

/**
 * Returns the nodes to tie a service to: those on which it runs now, then this node if it can run the service, since
 * the paths were typed here.
 */
function chooseNodes(parts: Parts, name: string, spec: ServiceSpec): readonly string[] {
  const { platform, records, nodes } = parts;
  const running = records.placementOf(name).replicas.map(({ node }) => node);
  const self = platform.members.self().aid;
  const fitting = rankNodes(parts, name, spec).sort((a, b) => Number(b === self) - Number(a === self));
  const chosen = [...new Set([...running, ...fitting])].slice(0, Math.max(1, spec.replicas));
  if (chosen.length > 0) return chosen.sort();
  const reasons = platform.members
    .list()
    .map((node) => `${node.name}: ${nodes.obstacles(node, name, spec).join(', ')}`);
  throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no node can run ${name}. ${reasons.slice(0, 8).join('; ')}`);
}

function check(spec: ServiceSpec): void {
  if (spec.command.length > 0) throw refused('a service has either a command or containers');
  const unknown = secretValuesOf(spec).find(({ secret }) => !Object.hasOwn(spec.secrets, secret));
  if (unknown !== undefined)
    throw refused(`a container refers to ${unknown.secret}, which is not among the service's secrets`);
  try {
    startOrder(spec.containers ?? {});
  } catch (error) {
    throw refused(messageOf(error));
  }
}
