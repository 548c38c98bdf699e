/** Which request a person means, and whether it can be answered at this node. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { hasSay } from '#mesh/approvals/certificate.ts';
import { voterOf } from '#mesh/approvals/electorate.ts';
import { requestText } from '#mesh/approvals/request.ts';
import { findRequest, type Phase, type RequestState } from '#mesh/approvals/state.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { type CommandView, commandView, phaseAt } from '#mesh/ledger/command-view.ts';
import { waitingFor } from '#mesh/ledger/request-progress.ts';
import type { SwarmCore } from './core.ts';
import type { MeshState } from './mesh-state.ts';
import type { Refusal } from './step.ts';

/** A request with what is known of it here. */
export function liveView({ rooms }: SwarmCore, mesh: MeshState, state: RequestState): CommandView {
  const said = rooms.approvals.decisionsOn(state, mesh);
  return commandView(mesh.ledger, state, {
    said,
    waitingFor: waitingFor(mesh.ledger, state, (aid) => rooms.orders.isUp(aid)),
    asksHere: rooms.approvals.waitsHere(state.request.id),
    openMs: rooms.approvals.openFor(state.request.id),
  });
}

/** The request that a person means and can answer so at this node, or why not. */
export function answerable(core: SwarmCore, typed: string, approves: boolean, mesh: MeshState): RequestState | Refusal {
  const state = findRequest(mesh.approvals, typed);
  if (state === undefined) return { code: 'RN-MESH-073', text: `no request begins with "${typed}"` };
  if (state === 'several') return { code: 'RN-MESH-073', text: `several requests begin with "${typed}": type more of it` };
  const { electorate } = mesh;
  const phase = phaseAt(state, core.rooms.approvals.openFor(state.request.id));
  const number = requestText(state.request.id);
  const no = (text: string): Refusal => ({ code: 'RN-MESH-074', text });
  if (phase !== 'open') return no(`request ${number} is settled: ${PHASE_WORDS[phase]}`);
  if (voterOf(electorate, core.self.aid) === undefined)
    return no(`this node has no vote; answer at ${electorate.voters.map(({ aid }) => core.nameOf(aidText(aid))).join(', ')}`);
  if (!hasSay(state.order, core.self.aid, electorate)) return no(`request ${number} is against this node, which has no say in it`);
  const own = core.rooms.approvals.decisionsOn(state, mesh).find(({ voter }) => bytesEqual(voter, core.self.aid));
  if (own === undefined || (own.approves && !approves)) return state;
  if (!own.approves) return no(`request ${number} was denied here already`);
  return no(
    bytesEqual(state.request.host, core.self.aid)
      ? `request ${number} was asked here, which counts as this node's approval; the others have to come from other voters`
      : `request ${number} was approved here already`,
  );
}

const PHASE_WORDS: Readonly<Record<Phase, string>> = {
  open: 'it waits',
  certified: 'it was approved and is being carried out',
  vetoed: 'it was denied',
  expired: 'it was not approved in time',
  done: 'it was approved and is done',
  stopped: 'it was approved and ended without being done everywhere',
};
