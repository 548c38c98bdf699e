/** `provision image --personalise FOLDER`: prepares a card that is already written and mounted. */
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { mountedPartition } from '#provisioner/image/card/boot-partition.ts';
import { changedFiles, personalise, planCard, seedOnCard } from '#provisioner/image/card/personalise.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { admissionSteps, packedAgent, replacedInvitation, revokeReplaced, withInvitation } from './card-invitation.ts';
import { seedsOf } from './card-seeds.ts';
import { findSponsor } from './colonize.ts';
import { makeRunContext } from './run-context.ts';

export async function personaliseFolder(
  folder: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  if (invocation.texts('name').length > 1 || (invocation.text('write') ?? invocation.text('out')) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `${folder} is a single card and is changed in place`, {
      next: 'Give at most one --name, and leave out --write and --out.',
    });
  const { output } = context;
  const tools = makeRunContext(invocation, context);
  const partition = await mountedPartition(folder);
  const [seed] = await seedsOf(invocation, tools.asker, output);
  const before = await seedOnCard(partition);
  const plan = await planCard(partition, {
    ...before,
    mesh: undefined,
    invitation: undefined,
    setup_code: undefined,
    ...seed,
  });
  const replaced = replacedInvitation(before, plan.seed);
  const name = plan.name ?? 'card';
  for (const warning of plan.warnings) output.note(`warning: ${warning}`);
  const discardsCode = before.setup_code !== undefined && before.setup_code !== plan.seed.setup_code;
  if (discardsCode) output.note("warning: this command discards the card's earlier set-up code");
  if (invocation.flag('dryRun')) {
    sayWould(
      context,
      ...admissionSteps(plan.seed, name, invocation),
      ...changedFiles(plan).map((file) => `write ${join(folder, file)}`),
      ...(replaced === null ? [] : [`revoke the card's earlier invitation ${replaced}`]),
    );
    return EXIT.ok;
  }
  const sessions: Session[] = [];
  try {
    let found: Promise<Sponsor> | undefined;
    const sponsor = (): Promise<Sponsor> => {
      found ??= findSponsor(invocation, context, tools, sessions);
      return found;
    };
    const admission = await withInvitation(plan, { invocation, context, sponsor }, async (invited) => {
      output.note(`writing ${changedFiles(plan).join(', ')}`);
      await personalise(partition, invited, () => packedAgent(invocation));
    });
    if (replaced !== null) await revokeReplaced(replaced, { invocation, context, sponsor });
    output.line(`${name}: ${folder} is ready; eject the card, put it into the board and switch it on`);
    const { name: hostname, wifi, ssh_key: keys, time_zone: timeZone } = seed ?? {};
    if (plan.needsAgent && (hostname ?? wifi ?? keys ?? timeZone) !== undefined)
      output.note(
        'a card that has booted before gets the agent, but may keep its host name, Wi-Fi, keys and time zone',
      );
    output.document('cards', { cards: [{ name, place: folder, ...admission }] });
    return EXIT.ok;
  } finally {
    tools.live.clear();
    for (const session of sessions) await session.close();
  }
}
