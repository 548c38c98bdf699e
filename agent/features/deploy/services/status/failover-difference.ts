/** The apps that gain or lose their automatic failover by a change of nodes. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Item } from '#agent/platform/inventory/item.ts';
import { onceBack, type Outlook } from '#agent/platform/inventory/outlook.ts';
import type { App, Failover, Forecasts } from './forecast.ts';

/** `recovered` forecasts the outlook's `recovery`. It adds the apps whose difference an offline node hides for now. */
export function failoverItems(
  { isLasting, outages, recovery }: Outlook,
  apps: readonly App[],
  now: Forecasts,
  recovered: Forecasts | undefined,
): readonly Item[] {
  const changed = changesAmong(apps, now);
  const off = outages.map(({ node }) => node.name);
  const meanwhile = `while ${listOf(off)} ${off.length > 1 ? 'are' : 'is'} off, `;
  const items = isLasting
    ? itemsOf(changed, '', 'ends')
    : itemsOf(changed, meanwhile, 'is suspended', ' if another node fails too');
  if (recovery === undefined || recovered === undefined) return items;
  const others = apps.filter(({ name }) => !changed.some((each) => each.name === name));
  return [...items, ...itemsOf(changesAmong(others, recovered), onceBack(recovery), 'does not resume')];
}

/** An app's failover after the change. */
interface Changed extends Failover {
  readonly name: string;
}

function changesAmong(apps: readonly App[], forecasts: Forecasts): readonly Changed[] {
  return apps.flatMap((app) => {
    const before = forecasts.before.failoverOf(app);
    const after = forecasts.after.failoverOf(app);
    if (before === undefined || after === undefined) return [];
    const isSame = (before.obstacle === undefined) === (after.obstacle === undefined);
    return isSame ? [] : [{ name: app.name, obstacle: after.obstacle }];
  });
}

/** Returns one item for the apps that lose their failover for the same reason, and one for those that gain it. */
function itemsOf(changed: readonly Changed[], when: string, ending: string, condition = ''): readonly Item[] {
  return Array.from(
    Map.groupBy(changed, ({ obstacle }) => obstacle),
    ([obstacle, alike]): Item => {
      const names = alike.map((app) => app.name);
      const name = listOf(names, Infinity);
      if (obstacle === undefined)
        return { kind: 'failover', name, impact: 'starts', text: `${when}automatic failover begins for ${name}` };
      const text = `${when}automatic failover ${ending} for ${name}${condition}: ${obstacle}`;
      return { kind: 'failover', name, impact: 'degrades', text };
    },
  );
}
