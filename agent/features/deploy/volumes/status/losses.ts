/** The problems of changes that a failover has lost: one for each loss, with its date and its snapshot. */
import { copyOfSetAside, snapshotsOf } from '../public/remedies.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { mentionOf } from '#core/errors/remedy.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { describeLoss, lossesOf } from '../model/describe.ts';
import { describeSetAside, setAsideOf } from '../model/set-aside.ts';
import type { LostWrites, SetAside, VolumeSet } from '../public/records.ts';
import { isOnline, memberOf, nameOf, type Parts } from '../sets/parts.ts';
import { dismissal, oldCopy } from './advice.ts';

const GET_HELP = '`robonet volume get --help`';
const STEP_WITH_SNAPSHOT =
  'Check the latest entries in the app. If some are missing, take them from the files that were set aside. Then dismiss this.';

interface ServiceLoss {
  readonly service: string;
  readonly loss: LostWrites;
  readonly kept: SetAside | undefined;
  /** True if the service has other undismissed losses too. */
  readonly hasOthers: boolean;
}

export function lossProblems(parts: Parts, entries: readonly { key: string; value: VolumeSet }[]): readonly Problem[] {
  const losses = entries.flatMap(({ key: service, value: record }) =>
    lossesOf(record)
      // While it waits, the successor may still fetch the changes.
      .filter((loss) => record.waitMs === 0 || loss !== record.loss)
      .map((loss, _, all): ServiceLoss => ({
        service,
        loss,
        kept: setAsideOf(record, loss),
        hasOthers: all.length > 1,
      })),
  );
  return losses.map((each) => {
    const isAlike = ({ loss }: ServiceLoss): boolean =>
      loss.node === each.loss.node && loss.isUnsynced === each.loss.isUnsynced;
    const alike = losses.filter(isAlike).filter(sharesLine);
    return problemOf(parts, each, sharesLine(each) ? alike : [each]);
  });
}

/** Whether a loss shares one line with those of the other apps that its node ran. Such a line names only a period. */
const sharesLine = ({ loss, kept, hasOthers }: ServiceLoss): boolean =>
  kept === undefined && !hasOthers && loss.mayLackFilesBeside !== true;

function problemOf(parts: Parts, lost: ServiceLoss, alike: readonly ServiceLoss[]): Problem {
  const { service, loss, kept } = lost;
  const node = nameOf(parts, loss.node);
  const since = formatTimestamp(Math.min(...alike.map((each) => each.loss.since)));
  const seconds = Math.ceil(Math.max(...alike.map((each) => each.loss.maxMs)) / 1_000);
  const extent = alike.some((each) => each.loss.until === null) ? '' : `, up to ${counted(seconds, 'second')} of them`;
  const hasSyncedAll = loss.isUnsynced === true;
  const outcome = hasSyncedAll ? 'with everything that was synced, but may lack other' : 'and may lack the';
  const mayLackFilesBeside = loss.mayLackFilesBeside === true;
  const keptChanges = mayLackFilesBeside ? 'The changes to its volumes' : 'They';
  const place = kept === undefined ? '' : `. ${keptChanges} are in ${describeSetAside(kept)}`;
  const fate = `made on ${node} may be lost${extent}`;
  const services = namesOf(alike.map((each) => each.service));
  const risk = hasSyncedAll
    ? `As after a power cut, the last changes that ${services} ${fate}. Earlier ones are there.`
    : `The last changes that ${services} ${fate}.`;
  const data = kept === undefined ? risk : `The last changes of ${service} are kept until you delete their snapshot.`;
  const beside = mayLackFilesBeside
    ? " Apart from a database's, the files that it had saved beside a mounted file may be missing, however old."
    : '';
  return {
    code: 'VOLUME_CHANGES_LOST',
    severity: loss.isAccepted === true || hasSyncedAll ? 'warning' : 'critical',
    // The subject includes the period, so that a period which a pinned holder reports later raises a new alert.
    subject: [service, loss.since, loss.until].join(' ').trim(),
    service,
    text: `service ${service} failed over and ${describeLoss({ ...loss, node })}${place}`,
    ...(sharesLine(lost) && {
      summary: `failed over, ${outcome} changes made on ${node} after ${since}${extent}`,
    }),
    plain: { data: data + beside, ...(kept !== undefined && { step: STEP_WITH_SNAPSHOT }) },
    dependsOn: [fact('online', loss.node), fact('disk', loss.node)],
    ...adviceFor(parts, lost, alike),
  };
}

function adviceFor(
  parts: Parts,
  { service, loss, kept, hasOthers }: ServiceLoss,
  alike: readonly ServiceLoss[],
): Advice {
  const node = nameOf(parts, loss.node);
  const dismissOwn = dismissal(parts, [service]);
  const dismissAll = dismissal(
    parts,
    alike.map((each) => each.service),
  );
  const container = inTerminal(
    `${node} keeps any files from beside the mounted file in a container \`robonet_kept.${service}.*\`. Copy them there with \`podman cp\`.`,
  );
  const hasContainer = loss.mayLackFilesBeside === true && isOnline(parts, loss.node);
  if (kept !== undefined) {
    // A restore of that snapshot would set aside everything written since the failover.
    const { snapshot, volumes } = kept;
    const [first, ...others] = volumes.map((volume) => copyOfSetAside(service, volume, snapshot));
    const get =
      first === undefined
        ? inTerminal(`Copy its files into a new folder with ${GET_HELP}, and take those that you miss.`)
        : advise`Run ${first} to get its files, and take those that you miss.`;
    const more =
      others.length === 0 ? '' : inTerminal(`Get its other volumes with ${others.map(mentionOf).join(' and ')}.`);
    const when = hasOthers ? `When you have done that for each loss of ${service}, run` : 'Then run';
    return advise`${hasContainer ? advise`${container} ` : ''}${get} ${more === '' ? '' : advise`${more} `}${when} ${dismissOwn}.`;
  }
  if (memberOf(parts, loss.node) === undefined)
    return advise`Check the latest data, then run ${dismissAll}.${oldCopy(parts, service, node)}`;
  if (!isOnline(parts, loss.node))
    return advise`If ${node} returns with the same system, it tells what was lost. To do without that, run ${dismissAll}.`;
  // If the volumes had further changes, their snapshot soon becomes `kept`.
  if (hasContainer) return advise`${container} Then run ${dismissOwn}.`;
  const snapshots = snapshotsOf(service);
  const get = inTerminal(`Copy the files that you miss from each such snapshot; ${GET_HELP} shows how.`);
  const forAll = alike.length > 1 ? advise` To do without those of every app, run ${dismissAll}.` : '';
  return advise`${snapshots} lists them as unreplicated, unless they were lost with a disk. ${get} Then run ${dismissOwn}.${forAll}`;
}

/**
 * Returns the changes that a failover lost and that only this former holder may still have. They count until another
 * node has a copy, or the owner dismisses the loss.
 */
export function unreplicatedOn(parts: Parts, node: string): readonly Holding[] {
  return parts.sets.local.list('').entries.flatMap(({ key: name, value: record }): Holding[] => {
    const isOnlyHere = (loss: LostWrites): boolean => loss.node === node && setAsideOf(record, loss) === undefined;
    if (!lossesOf(record).some(isOnlyHere)) return [];
    const text = `any unreplicated changes of ${name} from before its failover stay on ${nameOf(parts, node)}`;
    const next = `Leave the node on until they have been copied, or do without them with \`robonet volume dismiss ${name}\`.`;
    return [{ kind: 'snapshot', name, text, blocks: false, folder: name, next }];
  });
}
