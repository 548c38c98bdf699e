/** Routes commands to the layer that runs them. Every command gets exactly one reply. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { NEVER } from '#core/time/time.ts';
import { findToken } from '#mesh/admission/invitation.ts';
import { commandNameOf } from '#mesh/approvals/catalogue.ts';
import { writeQuorumArgs } from '#mesh/approvals/quorum-args.ts';
import { encodeRequestEntry } from '#mesh/approvals/request.ts';
import { writeWords } from '#mesh/approvals/word-args.ts';
import { encodeSiteChange } from '#mesh/federation/entries.ts';
import { writeSiteOrder } from '#mesh/federation/site-order.ts';
import { siteFault } from '#mesh/federation/sites.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { writePushArgs } from '#mesh/ledger/push-args.ts';
import type { Admissions } from '#mesh/node/admission/admissions.ts';
import type { ConflictResolver } from '#mesh/node/admission/conflict-resolver.ts';
import type { Departures } from '#mesh/node/admission/departures.ts';
import type { Founding } from '#mesh/node/admission/founding.ts';
import type { Joining } from '#mesh/node/admission/joining.ts';
import { invitationView } from '#mesh/node/admission/request-views.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import type { Approver } from '#mesh/node/approvals/approver.ts';
import type { Endorsements } from '#mesh/node/approvals/endorsements.ts';
import type { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { Topology } from '#mesh/node/links/topology.ts';
import type { CommandForwarder } from '#mesh/node/log/command-forwarder.ts';
import { isGoverned } from '#mesh/node/log/forwarded-command.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { VersionGate } from '#mesh/node/log/version-gate.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Command, OwnCommand } from '#mesh/node/state/step.ts';
import type { LogAdoption } from '#mesh/node/voters/log-adoption.ts';
import type { QuorumRepair } from '#mesh/node/voters/quorum-repair.ts';
import type { VoterChanges } from '#mesh/node/voters/voter-changes.ts';
import type { StoreReplica } from '#mesh/store/replica.ts';
import type { StatusViews } from './status-views.ts';
import { decryptRequest } from '#mesh/approvals/private-text.ts';
import type { KeyExchange } from '#mesh/node/log/key-exchange.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';

interface Dependencies {
  readonly links: Links;
  readonly topology: Topology;
  readonly proposals: Proposals;
  readonly forwarder: CommandForwarder;
  readonly versions: VersionGate;
  readonly store: StoreReplica;
  readonly keys: KeyExchange;
  readonly rotations: KeyRotations;
  readonly requests: ApprovalRequests;
  readonly endorsements: Endorsements;
  readonly approver: Approver;
  readonly voters: VoterChanges;
  readonly repairs: QuorumRepair;
  readonly adoption: LogAdoption;
  readonly joining: Joining;
  readonly founding: Founding;
  readonly admission: Admissions;
  readonly resolver: ConflictResolver;
  readonly departures: Departures;
  readonly views: StatusViews;
}

export class CommandRouter {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  onOwnCommand({ id, command, requester }: OwnCommand): void {
    this.#deps.requests.onBehalfOf(requester, () => this.onCommand(id, command));
  }

  /** Runs a command on this node or forwards it. `by` is the requesting member, by default this node. */
  onCommand(id: number, command: Command, by: Aid = this.#node.self.aid): void {
    switch (command.kind) {
      case 'found':
        return this.#deps.founding.found(id, command.options);
      case 'join':
        if (this.#node.mesh !== null)
          return this.#node.refuse(
            id,
            ERROR_CODE.alreadyInMesh,
            `this node belongs to the mesh "${this.#node.mesh.mesh.genesis.name}"`,
          );
        return this.#deps.joining.startJoin(id, command.options);
      case 'ping': {
        const peer = this.#node.findPeer(command.who);
        if (peer === undefined)
          return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${command.who}"`);
        return this.#deps.topology.withLink(peer, NEVER, (session) => {
          if (session === null) this.#node.refuse(id, ERROR_CODE.noLinkToPeer, `there is no link to ${command.who}`);
          else this.#deps.links.ping(session, id);
        });
      }
      default: {
        const mesh = this.#node.mesh;
        if (mesh === null) {
          // `leave` also cancels a join in progress.
          if (command.kind === 'leave' && this.#deps.joining.joiner !== null) {
            this.#deps.joining.endJoin({ code: ERROR_CODE.nodeStopped, text: 'the join attempt was cancelled' });
            return this.#node.fx.reply({ id, kind: 'done', value: null });
          }
          return this.#node.refuse(id, ERROR_CODE.notInMesh, 'this node belongs to no mesh');
        }
        const leader = this.#node.peers.get(mesh.log.leader ?? '');
        if (
          command.kind === 'finalize-upgrade' &&
          leader?.session != null &&
          leader.version < this.#node.supportedVersion
        )
          return this.#node.refuse(
            id,
            ERROR_CODE.cannotFinalizeUpgrade,
            `the leader, ${this.#node.nameOf(leader.text)}, runs an older agent`,
          );
        // Never forward a forwarded command, which could loop while leadership changes.
        if (isGoverned(command) && id >= 0 && !this.#isForHere(command, mesh))
          return this.#deps.forwarder.forward(id, command, mesh);
        return this.#onMemberCommand(id, command, by, mesh);
      }
    }
  }

  /**
   * Whether this node must run the command. A command about an applicant runs on the voter where the applicant waits;
   * any other command runs on the leader.
   */
  #isForHere(command: Command, mesh: MeshState): boolean {
    const host = this.#deps.admission.hostOf(command);
    return host === null ? mesh.log.decides : host === this.#node.self.text;
  }

  #onMemberCommand(
    id: number,
    command: Exclude<Command, { kind: 'found' | 'join' | 'ping' }>,
    by: Aid,
    mesh: MeshState,
  ): void {
    switch (command.kind) {
      case 'store':
        // A key that an earlier incarnation created, and did not store, is lost.
        if (command.keyId !== undefined && !this.#node.keyring.hasSiteKey(command.keyId))
          return this.#node.refuse(id, STORE_ERRORS.unavailable, 'the keys of this node changed during the write');
        if (command.keyId !== undefined) this.#deps.keys.flush();
        return this.#deps.store.request(id, command.request, this.#node.now.mono);
      case 'change-keys':
        this.#deps.keys.change(command.change);
        return this.#node.fx.reply({ id, kind: 'done', value: null });
      case 'leave':
        return this.#deps.departures.leave(id, command.votersLost === true, mesh);
      case 'invite':
        return this.#deps.admission.invite(id, command.options, by, mesh);
      case 'verify':
        return this.#deps.admission.verify(id, command.who, by, mesh);
      case 'grant':
      case 'set-rights-policy':
        return this.#changeAccess(id, command, mesh);
      case 'invitations':
        return this.#node.fx.reply({
          id,
          kind: 'done',
          value: mesh.registry.tokens.all.map((token) => invitationView(token, mesh, this.#node.now.wall)),
        });
      case 'revoke-invitation': {
        const tokenId = findToken(mesh.registry, command.tokenId);
        if (tokenId === undefined)
          return this.#node.refuse(
            id,
            ERROR_CODE.invitationNotFound,
            `no invitation, or more than one, has an id that begins with "${command.tokenId}"`,
          );
        return this.#deps.proposals.decide(id, { kind: 'token-revoke', tokenId, by: this.#node.self.aid }, null);
      }
      case 'approve':
        return this.#deps.admission.approve(id, command.fingerprint, command.replaces ?? null, by, mesh);
      case 'deny':
        return this.#deps.admission.deny(id, command.fingerprint, command.reason);
      case 'forget':
        return this.#deps.departures.forget(id, command.who, mesh);
      case 'close':
        return this.#deps.departures.close(id, command.who, command.replacedBy, mesh);
      case 'identity-document':
        return this.#deps.rotations.document(id, command.who, mesh);
      case 'bar':
        return this.#deps.departures.bar(id, command.who, command.reason, mesh);
      case 'unbar':
        return this.#deps.departures.unbar(id, command.who, mesh);
      case 'settle':
        return this.#deps.resolver.settle(id, command.who, command.copy, mesh);
      case 'add-voter':
        return this.#deps.voters.add(id, command.who, command.witness, mesh);
      case 'remove-voter':
        return this.#deps.voters.remove(id, command.who, mesh);
      case 'repair-quorum':
        return this.#deps.repairs.repair(id, command.reason, command.plan);
      case 'follow':
        return this.#deps.adoption.follow(id, command.who, command.plan, mesh);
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
        return this.#deps.proposals.enter(
          { kind: command.change.kind, body: encodeSiteChange(command.change) },
          (failed) => {
            if (failed === undefined) this.#node.fx.reply({ id, kind: 'done', value: null });
            else this.#node.refuse(id, failed.code, failed.text);
          },
        );
      case 'answer':
        return this.#deps.approver.answer(id, command.request, command.approves, command.reason, mesh);
      case 'dry-run':
        return this.#deps.requests.dryRun(id, () => this.#onMemberCommand(id, command.command, by, mesh));
      case 'endorse':
        return this.#deps.endorsements.submit(id, command.endorsement, mesh);
      case 'cancel':
        return this.#deps.endorsements.cancel(id, command.request, mesh);
      case 'request-entry': {
        const state = mesh.approvals.requests.get(command.request);
        if (state === undefined)
          return this.#node.refuse(id, ERROR_CODE.unknownApprovalRequest, `no request has the id "${command.request}"`);
        return this.#node.fx.reply({
          id,
          kind: 'done',
          value: encodeRequestEntry(decryptRequest(this.#node, state) ?? state),
        });
      }
      case 'operators':
        return this.#node.fx.reply({ id, kind: 'done', value: [...mesh.approvals.operators.values()] });
      case 'submit':
        return this.#deps.requests.submit(id, command.entry, mesh);
      case 'finalize-upgrade':
        return this.#deps.versions.finalize(id, command.dryRun, mesh);
      case 'explain-trust': {
        const peer = this.#node.findPeer(command.who);
        if (peer === undefined)
          return this.#node.refuse(id, ERROR_CODE.unknownMember, `no other member is called "${command.who}"`);
        peer.advanceTrust(this.#node.now.mono);
        return this.#node.fx.reply({
          id,
          kind: 'done',
          value: { peer: this.#deps.views.nodeView(peer), ...this.#deps.views.accountFor(peer) },
        });
      }
    }
  }

  #changeAccess(id: number, command: Extract<Command, { kind: 'grant' | 'set-rights-policy' }>, mesh: MeshState): void {
    const tooOld = versionRefusal(mesh.version, 2, 'changing rights');
    if (tooOld !== undefined) return this.#node.refuse(id, tooOld.code, tooOld.text);
    if (command.kind === 'set-rights-policy')
      return this.#deps.requests.decide(id, { kind: 'rights-policy', policy: command.policy }, null);
    const member = mesh.find(command.who);
    if (member === undefined)
      return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${command.who}"`);
    if (mesh.registry.strict && command.grants.length > 0)
      return this.#node.refuse(
        id,
        ERROR_CODE.nodeNotPermitted,
        'the strict policy ties all rights to trust; first run `robonet policy rights admission`',
      );
    this.#deps.requests.decide(id, { kind: 'grant', member: member.aid, grants: [...new Set(command.grants)] }, null);
  }

  #order(
    id: number,
    command: Extract<
      Command,
      {
        kind:
          | 'order'
          | 'act'
          | 'drill'
          | 'drain'
          | 'undrain'
          | 'push-agent'
          | 'set-admission'
          | 'set-quorum'
          | 'federate'
          | 'unfederate';
      }
    >,
    mesh: MeshState,
  ): void {
    switch (command.kind) {
      case 'set-admission':
        return this.#deps.requests.decide(id, { kind: 'setting', admission: command.admission }, null);
      case 'set-quorum': {
        const name = commandNameOf(command.command);
        if (name === undefined)
          return this.#node.refuse(
            id,
            ERROR_CODE.unknownCommandClass,
            `no command or command class is called "${command.command}"`,
          );
        return this.#deps.requests.order(
          id,
          { operation: 'quorum-set', args: writeQuorumArgs({ command: name, quorum: command.quorum }), targets: [] },
          null,
        );
      }
      case 'federate':
      case 'unfederate': {
        const operation = command.kind === 'federate' ? 'federation-create' : 'federation-delete';
        const fault = command.kind === 'federate' ? siteFault(mesh.ledger.sites, command.site) : undefined;
        if (fault !== undefined) return this.#node.refuse(id, ERROR_CODE.federationRefused, fault);
        return this.#deps.requests.order(id, { operation, args: writeSiteOrder(command.site), targets: [] }, null);
      }
      case 'order':
      case 'act':
      case 'drill':
      case 'drain':
      case 'undrain':
      case 'push-agent': {
        const members = command.targets.map((who) => ({ who, member: mesh.find(who) }));
        const missing = members.find(({ member }) => member === undefined);
        if (missing !== undefined)
          return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${missing.who}"`);
        const targets = members.flatMap(({ member }) => (member === undefined ? [] : [member.aid]));
        if (command.kind === 'order')
          return this.#deps.requests.order(
            id,
            { operation: command.operation, args: command.args, targets },
            null,
            command.reason,
          );
        if (command.kind === 'push-agent')
          return this.#deps.requests.order(
            id,
            { operation: 'agent-push', args: writePushArgs(command.release), targets },
            null,
          );
        if (command.kind === 'act')
          return this.#deps.requests.order(
            id,
            { operation: command.operation, args: writeWords(command.words), targets },
            null,
            command.reason,
            command.unattended !== true,
          );
        return this.#deps.requests.order(
          id,
          { operation: command.kind, args: Uint8Array.of(0xc0), targets },
          null,
          command.reason,
        );
      }
    }
  }
}
