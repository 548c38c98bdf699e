/** Cards, and blocks of details. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Cards, Details, Entries, Subject } from '#agent/platform/contract/panel.ts';
import type { Button } from '../panels/protocol.ts';
import { Buttons } from './buttons.tsx';
import { post } from './api.ts';
import { CellView, Prose } from './cell.tsx';
import { isEmpty, textOf } from './format.ts';
import { hrefOf } from './route.ts';
import { isByAddress } from './by-address.ts';

const CARDS_AT_ONCE = 18;
const icons = new Map<string, string | null>();
/** Loads icons one at a time: a node without internet is slow, and the page needs the other connections. */
let iconQueue = Promise.resolve();

function EntriesView({ entries = [] }: { entries: Entries | undefined }): JSX.Element | null {
  const filled = entries.filter(([, value]) => !isEmpty(value));
  if (filled.length === 0) return null;
  return (
    <dl class="details">
      {filled.map(([label, value], index) => (
        <div key={index} class={Math.max(label.length, textOf(value).length) > 32 ? 'long' : undefined}>
          <dt>{label}</dt>
          <dd>
            <CellView cell={value} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

const hueOf = (name: string): number =>
  Array.from(name).reduce((sum, each) => (sum * 31 + each.charCodeAt(0)) % 360, 0);

function CardIcon({ title, icon }: Subject): JSX.Element {
  const app = JSON.stringify(icon ?? null);
  const [source, setSource] = useState(icons.get(app));
  useEffect(() => {
    const hidden = new AbortController();
    iconQueue = iconQueue.then(async () => {
      if (icon === undefined || hidden.signal.aborted) return;
      if (!icons.has(app)) icons.set(app, await post<string | null>('icon', icon).catch(() => null));
      setSource(icons.get(app));
    });
    return () => hidden.abort();
  }, [app]);
  if (source) return <img class="app-icon" src={source} alt="" onError={() => setSource(null)} />;
  return (
    <span class="initial" aria-hidden="true" style={{ '--hue': String(hueOf(title)) }}>
      {Array.from(title)[0]}
    </span>
  );
}

function OpenLink({ title, open }: Subject): JSX.Element | null {
  const url = (isByAddress ? open?.byAddress : undefined) ?? open?.url ?? '';
  if (!/^https?:\/\//.test(url)) return null;
  return (
    <a class="button primary open" href={url} target="_blank" rel="noreferrer" aria-label={`Open ${title}`}>
      Open
    </a>
  );
}

export function DetailsView({ block }: { block: Details<Button> }): JSX.Element {
  const { title, icon, state, entries, actions } = block;
  if (icon === undefined && state === undefined)
    return (
      <section class="card">
        <header>
          <h2>{title}</h2>
          <Buttons buttons={actions} />
        </header>
        <EntriesView entries={entries} />
      </section>
    );
  const isUsual = ({ primary }: Button): boolean => icon !== undefined && primary === true;
  return (
    <section class="card subject">
      <header>
        {icon && <CardIcon {...block} />}
        <h2>{title}</h2>
        {state && <CellView cell={state} />}
      </header>
      <div class="row toolbar usual">
        <OpenLink {...block} />
        <Buttons buttons={actions?.filter(isUsual)} />
      </div>
      <EntriesView entries={entries} />
      <Buttons buttons={actions?.filter((button) => !isUsual(button))} />
    </section>
  );
}

export function CardsView({ block: { title, cards, empty, filters } }: { block: Cards<Button> }): JSX.Element {
  const [count, setCount] = useState(filters ? CARDS_AT_ONCE : Infinity);
  if (cards.length === 0)
    return (
      <p class="card empty">
        <Prose text={empty} />
      </p>
    );
  return (
    <ul class={filters ? 'cards compact' : 'cards'} aria-label={title}>
      {cards.slice(0, count).map((card) => (
        <li key={hrefOf(card.link)} class="card">
          <header>
            <CardIcon {...card} />
            <h2>
              <a href={hrefOf(card.link)}>{card.title}</a>
            </h2>
            {card.state && <CellView cell={card.state} />}
          </header>
          {card.note && (
            <p class="note">
              <Prose text={card.note} />
            </p>
          )}
          <div class="card-foot">
            <EntriesView entries={card.entries} />
            <div class="row toolbar">
              <Buttons buttons={card.actions} subject={card.title} />
              <OpenLink {...card} />
            </div>
          </div>
        </li>
      ))}
      {cards.length > count && (
        <li class="rest">
          <button onClick={() => setCount(count + CARDS_AT_ONCE)}>Show more ({cards.length - count})</button>
        </li>
      )}
    </ul>
  );
}
