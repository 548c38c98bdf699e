/** The members feature inside the running agent. */
import { recordIfUnsigned } from './public/unsigned-admissions.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { checkClockRate } from '#agent/platform/config/clock-rate.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatHostPort, parseHostPort } from '#core/terminal/address.ts';
import { inviteRemote, remoteProblems, setRemote } from './remote-devices.ts';
import { revertAdmissions } from './undo.ts';
import { holdingsOfNode } from './public/node-losses.ts';
import { lossesOf, touchesOf } from './rights.ts';
import { borrowInAdvance } from '#agent/platform/remote/borrowed-keys.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

export async function start(platform: Platform): Promise<Service<'members'>> {
  const { node, settings, liveSettings, api, use, fatal, members, workloads } = platform;
  const { presence } = await use('discovery');
  // After creating, joining or leaving a mesh, different rules apply.
  const changed = (): Promise<StatusAnswer> => {
    presence.refreshAdvertisement();
    try {
      checkClockRate(settings, node.status());
    } catch (error) {
      fatal(error);
      throw error;
    }
    return api.call('status', {});
  };
  borrowInAdvance(platform);
  return {
    touches: touchesOf(platform),
    losses: lossesOf(platform),
    problems: () => remoteProblems(platform),
    inventory: async (outlook) => {
      // An invitation does not record who made it or saw it.
      const invitations = outlook.holder === undefined ? [] : await node.invitations();
      return dependantItems(outlook, () =>
        invitations
          .filter(({ standing }) => standing === 'open')
          .map(({ tokenId, label }) => ({
            what: `the open invitation ${label ?? tokenId}, in case it is known to them`,
            ends: false,
            next: `robonet invite revoke ${tokenId}`,
          })),
      );
    },
    rpc: {
      'members.own-holdings': async () => ({ holdings: await workloads.holdings(members.self().aid) }),
      'members.has-called': ({ operation, device }) => platform.authority.hasCalled(operation, device),
    },
    api: {
      'members.holdings': async ({ node: reference, distrust }, { signal }) => ({
        holdings: await holdingsOfNode(platform, reference, { distrust, signal }),
      }),
      'members.revert-node': (request) => revertAdmissions(platform, request),
      init: async (request) => {
        if (settings.clock_rate !== 1 && request.trustProfile !== 'lab') {
          throw new Fault(
            ERROR_CODE.clockRateSettingRefused,
            `clock_rate is ${String(settings.clock_rate)}, but the requested trust profile is ${request.trustProfile}`,
            {
              effect: 'No mesh was created.',
              changedNothing: true,
            },
          );
        }
        await node.found(request);
        return changed();
      },
      join: async (request) => {
        if (settings.discovery) presence.discovery.refresh();
        await node.join({ ...request, peers: withPorts([...request.peers, ...settings.peers], settings.port) });
        return changed();
      },
      leave: async ({ votersLost }) => {
        let unrecorded: string | undefined;
        const stopListening = node.onEvent(({ code, text }) => {
          if (code === 'LEFT_UNRECORDED') unrecorded = text;
        });
        await node.leave(votersLost).finally(stopListening);
        liveSettings.setDefaultName(undefined);
        return { ...(await changed()), ...(unrecorded !== undefined && { unrecorded }) };
      },
      'members.set-remote': async (change, { principal }) => ({
        request: await setRemote(platform, change, principal),
      }),
      invite: async ({ remote, ...request }, { principal }) => {
        if (remote === true) return inviteRemote(platform, request, principal);
        const invitation = await node.invite(request);
        await recordIfUnsigned(platform, principal, invitation.tokenId);
        return invitation;
      },
      invitations: () => node.invitations(),
      'revoke-invitation': async ({ tokenId }) => {
        await node.revokeInvitation(tokenId);
        return {};
      },
      approve: async ({ fingerprint, replaces }, { principal }) => {
        const machine = await node.approve(fingerprint, replaces);
        await recordIfUnsigned(platform, principal, machine.aid);
        return machine;
      },
      deny: ({ fingerprint, reason }) => node.deny(fingerprint, reason),
      forget: ({ node: reference }) => node.forget(reference),
      close: ({ node: reference, replacedBy }) => node.closeIdentity(reference, replacedBy),
      trust: ({ node: reference }) => node.explainTrust(reference),
      ping: ({ node: reference }) => node.ping(reference),
    },
  };
}

function withPorts(peers: readonly string[], port: number): readonly string[] {
  return peers.map((text) => {
    const place = parseHostPort(text);
    return place.kind === 'problem' || place.value.port !== undefined ? text : formatHostPort(place.value.host, port);
  });
}
