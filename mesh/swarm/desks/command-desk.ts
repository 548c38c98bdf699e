/**
 * What a person or a program asks of this node, handed to the room that can do it. Every command gets one answer.
 */
import { findToken } from '#mesh/admission/invitation.ts';
import { commandNameOf } from '#mesh/approvals/catalogue.ts';
import { writeQuorumArgs } from '#mesh/approvals/quorum-args.ts';
import { encodeRequestEntry } from '#mesh/approvals/request.ts';
import { writeWords } from '#mesh/approvals/word-args.ts';
import { encodeSiteChange } from '#mesh/federation/entries.ts';
import { writeSiteOrder } from '#mesh/federation/site-order.ts';
import { siteFault } from '#mesh/federation/sites.ts';
import { writePushArgs } from '#mesh/ledger/push-args.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { NEVER } from '#core/time/time.ts';
import type { SwarmCore } from '../core.ts';
import type { MeshState } from '../mesh-state.ts';
import { invitationView } from '../request-views.ts';
import { isGoverned } from '../forwarded-command.ts';
import type { Command } from '../step.ts';
import { accountFor } from '../trust-explanation.ts';
import type { CommandDoor } from '../doors/talk.ts';

export class CommandDesk implements CommandDoor {
  readonly #core: SwarmCore;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  onCommand(id: number, command: Command, by: Aid = this.#core.self.aid): void {
    switch (command.kind) {
      case 'found':
        return this.#core.rooms.ledger.found(id, command.options);
      case 'join':
        if (this.#core.mesh !== null) return this.#core.refuse(id, 'RN-MESH-004', `this node belongs to the mesh "${this.#core.mesh.mesh.genesis.name}"`);
        return this.#core.rooms.joining.startJoin(id, command.options);
      case 'ping': {
        const peer = this.#core.findPeer(command.who);
        if (peer === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${command.who}"`);
        return this.#core.rooms.topology.withLink(peer, NEVER, (session) => {
          if (session === null) this.#core.refuse(id, 'RN-MESH-023', `there is no link to ${command.who}`);
          else this.#core.rooms.links.ping(session, id);
        });
      }
      default: {
        const mesh = this.#core.mesh;
        if (mesh === null) {
          // Giving up an attempt to join is a way of leaving, too.
          if (command.kind === 'leave' && this.#core.joiner !== null) {
            this.#core.rooms.joining.endJoin({ code: 'RN-MESH-032', text: 'the attempt to join was given up' });
            return this.#core.fx.reply({ id, kind: 'done', value: null });
          }
          return this.#core.refuse(id, 'RN-MESH-005', 'this node belongs to no mesh');
        }
        const leader = this.#core.peers.get(mesh.log.leader ?? '');
        if (command.kind === 'finalize-upgrade' && leader?.session != null && leader.version < this.#core.supportedVersion)
          return this.#core.refuse(id, 'RN-MESH-112', `the leader, ${this.#core.nameOf(leader.text)}, runs an older agent`);
        // A command that was forwarded here is not forwarded again: leadership may have gone in a circle.
        if (isGoverned(command) && id >= 0 && !this.#isForHere(command, mesh)) return this.#core.rooms.forwards.forward(id, command, mesh);
        return this.#onMemberCommand(id, command, by, mesh);
      }
    }
  }

  /** Where the machine waits that it is about, else where decisions are made. */
  #isForHere(command: Command, mesh: MeshState): boolean {
    const host = this.#core.rooms.admission.hostOf(command);
    return host === null ? mesh.log.decides : host === this.#core.self.text;
  }

  #onMemberCommand(id: number, command: Exclude<Command, { kind: 'found' | 'join' | 'ping' }>, by: Aid, mesh: MeshState): void {
    switch (command.kind) {
      case 'store':
        return this.#core.rooms.store.request(id, command.request, this.#core.now.mono);
      case 'leave':
        return this.#core.rooms.departures.leave(id, command.votersLost === true, mesh);
      case 'invite':
        return this.#core.rooms.admission.invite(id, command.options, by, mesh);
      case 'verify':
        return this.#core.rooms.admission.verify(id, command.who, by, mesh);
      case 'grant':
      case 'set-rights-policy':
        return this.#changeAccess(id, command, mesh);
      case 'invitations':
        return this.#core.fx.reply({
          id,
          kind: 'done',
          value: mesh.registry.tokens.all.map((token) => invitationView(token, mesh, this.#core.now.wall)),
        });
      case 'revoke-invitation': {
        const tokenId = findToken(mesh.registry, command.tokenId);
        if (tokenId === undefined)
          return this.#core.refuse(id, 'RN-MESH-033', `no invitation, or more than one, has an id that begins with "${command.tokenId}"`);
        return this.#core.rooms.decisions.decide(id, { kind: 'token-revoke', tokenId, by: this.#core.self.aid }, null);
      }
      case 'approve':
        return this.#core.rooms.admission.approve(id, command.fingerprint, command.replaces ?? null, by, mesh);
      case 'deny':
        return this.#core.rooms.admission.deny(id, command.fingerprint, command.reason);
      case 'forget':
        return this.#core.rooms.departures.forget(id, command.who, mesh);
      case 'close':
        return this.#core.rooms.departures.close(id, command.who, command.replacedBy, mesh);
      case 'identity-document':
        return this.#core.rooms.identities.document(id, command.who, mesh);
      case 'bar':
        return this.#core.rooms.departures.bar(id, command.who, command.reason, mesh);
      case 'unbar':
        return this.#core.rooms.departures.unbar(id, command.who, mesh);
      case 'settle':
        return this.#core.rooms.settlements.settle(id, command.who, command.copy, mesh);
      case 'add-voter':
        return this.#core.rooms.voters.add(id, command.who, command.witness, mesh);
      case 'remove-voter':
        return this.#core.rooms.voters.remove(id, command.who, mesh);
      case 'repair-quorum':
        return this.#core.rooms.repairs.repair(id, command.reason, command.plan);
      case 'follow':
        return this.#core.rooms.follows.follow(id, command.who, command.plan, mesh);
      case 'order':
      case 'drill':
      case 'drain':
      case 'undrain':
      case 'push-agent':
      case 'act':
      case 'set-admission':
      case 'set-quorum':
      case 'federate':
      case 'unfederate':
        return this.#order(id, command, mesh);
      case 'site':
        return this.#core.rooms.decisions.enter({ kind: command.change.kind, body: encodeSiteChange(command.change) }, (failed) => {
          if (failed === undefined) this.#core.fx.reply({ id, kind: 'done', value: null });
          else this.#core.refuse(id, failed.code, failed.text);
        });
      case 'answer':
        return this.#core.rooms.approvals.answer(id, command.request, command.approves, command.reason, mesh);
      case 'dry-run':
        return this.#core.rooms.orders.dryRun(id, () => this.#onMemberCommand(id, command.command, by, mesh));
      case 'endorse':
        return this.#core.rooms.endorsements.submit(id, command.endorsement, mesh);
      case 'cancel':
        return this.#core.rooms.endorsements.cancel(id, command.request, mesh);
      case 'request-entry': {
        const state = mesh.approvals.requests.get(command.request);
        if (state === undefined) return this.#core.refuse(id, 'RN-MESH-073', `no request has the id "${command.request}"`);
        return this.#core.fx.reply({ id, kind: 'done', value: encodeRequestEntry(state) });
      }
      case 'operators':
        return this.#core.fx.reply({ id, kind: 'done', value: [...mesh.approvals.operators.values()] });
      case 'submit':
        return this.#core.rooms.orders.submit(id, command.entry, mesh);
      case 'finalize-upgrade':
        return this.#core.rooms.versions.finalize(id, command.dryRun, mesh);
      case 'explain-trust': {
        const peer = this.#core.findPeer(command.who);
        if (peer === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no other member is called "${command.who}"`);
        peer.advanceTrust(this.#core.now.mono);
        return this.#core.fx.reply({ id, kind: 'done', value: { peer: this.#core.rooms.views.nodeView(peer), ...accountFor(this.#core, peer) } });
      }
    }
  }

  #changeAccess(id: number, command: Extract<Command, { kind: 'grant' | 'set-rights-policy' }>, mesh: MeshState): void {
    const { orders } = this.#core.rooms;
    const tooOld = versionRefusal(mesh.version, 2, 'changing rights');
    if (tooOld !== undefined) return this.#core.refuse(id, tooOld.code, tooOld.text);
    if (command.kind === 'set-rights-policy') return orders.decide(id, { kind: 'rights-policy', policy: command.policy }, null);
    const member = mesh.find(command.who);
    if (member === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${command.who}"`);
    if (mesh.registry.strict && command.grants.length > 0)
      return this.#core.refuse(id, 'RN-MESH-030', 'the strict policy ties all rights to trust; first run `robonet policy rights admission`');
    orders.decide(id, { kind: 'grant', member: member.aid, grants: [...new Set(command.grants)] }, null);
  }

  #order(
    id: number,
    command: Extract<
      Command,
      { kind: 'order' | 'act' | 'drill' | 'drain' | 'undrain' | 'push-agent' | 'set-admission' | 'set-quorum' | 'federate' | 'unfederate' }
    >,
    mesh: MeshState,
  ): void {
    const { orders } = this.#core.rooms;
    switch (command.kind) {
      case 'set-admission':
        return orders.decide(id, { kind: 'setting', admission: command.admission }, null);
      case 'set-quorum': {
        const name = commandNameOf(command.command);
        if (name === undefined) return this.#core.refuse(id, 'RN-MESH-075', `no command and no class of commands is called "${command.command}"`);
        return orders.order(id, { operation: 'quorum-set', args: writeQuorumArgs({ command: name, quorum: command.quorum }), targets: [] }, null);
      }
      case 'federate':
      case 'unfederate': {
        const operation = command.kind === 'federate' ? 'federation-create' : 'federation-delete';
        const fault = command.kind === 'federate' ? siteFault(mesh.ledger.sites, command.site) : undefined;
        if (fault !== undefined) return this.#core.refuse(id, 'RN-MESH-080', fault);
        return orders.order(id, { operation, args: writeSiteOrder(command.site), targets: [] }, null);
      }
      case 'order':
      case 'act':
      case 'drill':
      case 'drain':
      case 'undrain':
      case 'push-agent': {
        const members = command.targets.map((who) => ({ who, member: mesh.find(who) }));
        const missing = members.find(({ member }) => member === undefined);
        if (missing !== undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${missing.who}"`);
        const targets = members.flatMap(({ member }) => (member === undefined ? [] : [member.aid]));
        if (command.kind === 'order') return orders.order(id, { operation: command.operation, args: command.args, targets }, null, command.reason);
        if (command.kind === 'push-agent') return orders.order(id, { operation: 'agent-push', args: writePushArgs(command.release), targets }, null);
        if (command.kind === 'act') return orders.order(id, { operation: command.operation, args: writeWords(command.words), targets }, null, command.reason);
        return orders.order(id, { operation: command.kind, args: Uint8Array.of(0xc0), targets }, null, command.reason);
      }
    }
  }
}
