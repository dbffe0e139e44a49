// The records of a topic: pages in both directions, a search, and a tail.
import {curl, quorate} from '../core/commands.js';
import {base64Of} from '../core/content.js';
import {count, plural, sentence} from '../core/format.js';
import {html, nothing, verbatim} from '../core/html.js';
import {isPaused, latest, load, query, refresh} from '../core/query.js';
import {go, link, linkWith, param} from '../core/router.js';
import {advance, FIRST_ROWS, recordsBetween, TAIL_ROWS} from '../core/tail.js';
import {atLeast, sizeOf} from '../ui/health.js';
import {icon} from '../ui/icons.js';
import {choices, command, heading, notice, panel, status, tag, topicLink} from '../ui/parts.js';
import {nameFilter, noMatch, wantedNames, wantsInternal} from '../ui/names.js';
import {broken, empty, loaded, needs, noneYet} from '../ui/states.js';
import {pager, table} from '../ui/table.js';
import {consistency, isDecoded, recordPanel, SEARCH, searchRecords} from './record.js';
import {append, downloadRecords} from './record-actions.js';
import {isByTimestamp, recordTable, showsFields, tableBar} from './record-table.js';

const PAGE_ROWS = 50;
const LIST_VALUE_BYTES = 2_048;
/** A page of such values still fits into one answer. */
const FIELDS_VALUE_BYTES = 32_768;
const SCAN_MS = 2_000;
const FIRST_PAGE = {cursor: '', back: '', record: ''};

/** @type {[string, string][]} */
const STARTS = [['end', 'Newest'], ['start', 'Oldest'], ['offset', 'Offset'], ['time', 'Time'], ['tail', 'Tail']];

/** @type {[string, string][]} */
export const KEY_FORMS = [['', 'Text'], ['hex', 'Hex'], ['base64', 'Base64']];

/** @typedef {RequestOf<typeof SEARCH>} Search */

export function records() {
  const name = param('topic');
  if (!name) {
    return html`${heading('Records')}${topicChoice()}`;
  }
  const described = query('GET /v1/topics/{topic}', {topic: name}, {everyMs: 15_000});
  const topic = described.data?.topic;
  const about = html`${topicLink(name)}${topic ? html`<span>${plural(topic.partitions.length, 'partition')}</span>` : nothing}`;
  const actions = html`<a class="button" href=${link(['records'])}>Other topic</a>${topic && !name.startsWith('@') ? append(topic) : nothing}`;
  const list = html`<div class="panel record-list">${needs({operation: 'read', topic: name}, () => loaded(described, () => topic && recordList(topic)))}</div>`;
  const opened = topic && param('record') ? recordPanel(topic) : nothing;
  return html`${heading('Records', {about, actions})}<div class=${opened === nothing ? '' : 'split with-record'}>${list}${opened}</div>`;
}

function topicChoice() {
  const source = query('GET /v1/summaries/topics', {...wantedNames(), cursor: param('cursor'), limit: PAGE_ROWS, internal: wantsInternal()}, {slot: 'topics'});
  const without = noMatch('topic') ?? noneYet('topic', 'Records live in topics. Create the first:', quorate('topic create', ['orders']));
  return panel('Choose a topic', loaded(source, ({topics, total, nextCursor}) => (total === 0 ? without : html`
    ${table({
      label: 'Topics',
      rows: topics,
      key: topic => topic.name,
      columns: [
        {title: 'Topic', kind: 'wide', cell: topic => html`<a href=${link(['records'], {topic: topic.name})}>${topic.name}</a>`},
        {title: 'Partitions', kind: 'number', cell: topic => count(topic.partitions?.total ?? 0)},
        {title: 'Records', kind: 'number', cell: topic => html`${atLeast(topic)}${count(topic.records)}`},
        {title: 'Size', kind: 'number', cell: sizeOf},
      ],
    })}
    ${pager(plural(total, 'topic'), nextCursor)}`)), {tools: nameFilter()});
}

/** @param {Api['Topic']} topic */
function recordList(topic) {
  const from = STARTS.find(([each]) => each === param('from'))?.[0] ?? 'end';
  const keyForm = /** @type {const} */ (['hex', 'base64']).find(each => param('key') && each === param('keyForm'));
  const keyBase64 = keyForm && base64Of(param('key'), keyForm);
  /** @type {Search} */
  const search = {
    topic: topic.name,
    partitions: param('partition') ? [Number(param('partition'))] : undefined,
    key: keyForm ? undefined : param('key') || undefined,
    keyBase64,
    contains: param('value') || undefined,
    header: param('header') ? [param('header')] : undefined,
    maxValueBytes: showsFields() ? FIELDS_VALUE_BYTES : LIST_VALUE_BYTES,
    maxScanMs: SCAN_MS,
    consistency: consistency(),
  };
  return html`
    ${searchForm(topic, from)}
    ${search.consistency ? html`<p class="stale">${icon('warn')}<span>A replica answers by itself, so the newest records may be missing. <a href=${linkWith({local: ''})}>Ask the majority</a></span></p>` : nothing}
    ${keyForm && !keyBase64 ? badKey(keyForm) : from === 'tail' ? tail(topic, search) : page(search, from)}`;
}

/** @param {'hex' | 'base64'} form */
export const badKey = form => empty(`The key is not ${form}`, form === 'hex' ? 'Write two digits for each byte, such as 00 ff 1a.' : 'Write it as in AP8a, or choose another key format.');

export const field = (/** @type {string} */ name, /** @type {string} */ label, {type = 'text', pattern = '.*', placeholder = '', start = param(name)} = {}) => html`
  <label class="field by-${name}"><span>${label}</span><input name=${name} type=${type} step=${type === 'text' ? nothing : 1} pattern=${pattern} placeholder=${placeholder}
    spellcheck="false" autocomplete="off" autocapitalize="off" .defaultValue=${verbatim(start)} /></label>`;

export const select = (/** @type {string} */ name, /** @type {string} */ label, /** @type {[string, string][]} */ all) => html`
  <label class="field choice"><span>${label}</span><select name=${name}>
    ${all.map(([value, word]) => html`<option value=${value} ?selected=${value === param(name)}>${word}</option>`)}
  </select></label>`;

/** @param {Api['Topic']} topic @param {string} from */
function searchForm(topic, from) {
  const onSubmit = (/** @type {Event & {target: HTMLFormElement}} */ event) => {
    event.preventDefault();
    const {time, ...given} = Object.fromEntries([...new FormData(event.target)].map(([name, text]) => [name, String(text)]));
    const before = location.hash;
    go(linkWith({...given, ...FIRST_PAGE, time: time && new Date(time).getTime()}));
    if (location.hash === before) {
      refresh();
    }
  };
  const last = topic.partitions.length - 1;
  return html`
    <form id="search-records" role="search" aria-label="Records" @submit=${onSubmit}>
      <div class="field"><span>Begin with</span>${choices('Begin with', 'from', STARTS, {...FIRST_PAGE, offset: '', time: ''})}</div>
      ${from === 'offset' ? field('offset', 'Offset', {pattern: '\\d+', placeholder: '0'}) : nothing}
      ${from === 'time' ? field('time', isByTimestamp() ? 'From timestamp' : 'From append time', {type: 'datetime-local', start: localTime(param('time'))}) : nothing}
      ${last > 0 || param('partition') ? field('partition', 'Partition', {pattern: '\\d+', placeholder: `0 to ${last}`}) : nothing}
      ${field('key', 'Key is')}
      ${select('keyForm', 'Key format', KEY_FORMS)}
      ${field('value', 'Value contains')}
      ${field('header', 'Header', {placeholder: 'name=value'})}
      <button>${icon('search')}Search</button>
    </form>`;
}

// What was typed but not searched for gives way to the address.
addEventListener('hashchange', () => /** @type {HTMLFormElement | null} */ (document.getElementById('search-records'))?.reset());

/** The form that a field for a time takes. @param {string} ms */
function localTime(ms) {
  const at = new Date(Number(ms || NaN));
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toJSON()?.slice(0, 19) ?? '';
}

/** @param {Search} search */
const isFiltered = ({key, keyBase64, contains, header}) => (key ?? keyBase64 ?? contains ?? header) !== undefined;

/** The key as the command line takes it. @param {Search} search */
const typedKey = ({key, keyBase64}) => (keyBase64 ? `base64:${keyBase64}` : key);

/** @param {Search} search @param {string} from */
function page(search, from) {
  const newestFirst = from === 'end';
  const back = param('back') !== '';
  /** @type {Search} */
  const request = {
    ...search,
    limit: PAGE_ROWS,
    backwards: newestFirst !== back,
    cursor: param('cursor') || undefined,
    offset: (from === 'offset' && param('offset')) || undefined,
    [isByTimestamp() ? 'timestampMs' : 'appendTimeMs']: (from === 'time' && param('time')) || undefined,
  };
  const key = JSON.stringify(request);
  const source = load(key, async signal => ({key, ...(await searchRecords(request, {signal}))}), {everyMs: Infinity, slot: `records ${search.topic}`});
  // The previous page stays until this one arrives, so that its links keep the focus.
  const waiting = source.data?.key !== key;
  if (source.error && waiting) {
    return html`${isByTimestamp() ? tableBar([]) : nothing}${failed(source.error)}`;
  }
  return loaded(source, answer => {
    const rows = back ? answer.records.toReversed() : answer.records;
    const reached = answer.partitions.filter(each => each.reached);
    const older = reached.reduce((sum, each) => sum + recordsBetween(each, BigInt(each.lowWatermark), BigInt(each.fromOffset)), 0n);
    const newer = reached.reduce((sum, each) => sum + recordsBetween(each, BigInt(each.untilOffset), BigInt(each.stableOffset ?? each.highWatermark)), 0n);
    const total = older + newer + BigInt(answer.coveredRecords);
    const behind = (request.backwards ? newer : older) > 0n && linkWith({cursor: answer.startCursor, back: !back, record: ''});
    const ahead = !answer.complete && linkWith({cursor: answer.cursor, back, record: ''});
    const partial = reached.length < answer.partitions.length;
    const least = partial ? 'at least ' : '';
    const unit = reached.some(each => each.mayHaveHoles) ? 'offset' : 'record';
    const summary = isFiltered(search)
      ? `${count(rows.length)} found in ${count(answer.coveredRecords)} of ${least}${plural(total, unit)}${ahead ? `; ${least}${count(answer.remainingRecords)} more to search` : ''}`
      : `${unit === 'record' ? `${count(rows.length)} of` : `${plural(rows.length, 'record')} in`} ${least}${plural(total, unit)}, the ${newestFirst ? 'newest' : 'oldest'} first`;
    const [previous, next] = back ? [ahead, behind] : [behind, ahead];
    const searchOn = isFiltered(search) && !back && rows.length < PAGE_ROWS && ahead;
    return html`
      ${total > 0n ? tableBar(rows) : nothing}
      <div aria-busy=${waiting}>
        ${gaps(answer.partitions)}
        ${rows.length > 0 ? recordTable(rows) : nothingFound(search, total === 0n && !partial, Boolean(ahead))}
      </div>
      <footer class="pager">
        <span role="status">${waiting ? 'Searching…' : summary}</span>
        ${rows.length > 0 ? downloadRecords(search.topic, rows) : nothing}
        ${step(previous, html`${icon('left')}${newestFirst ? 'Newer' : 'Older'}`)}
        ${step(next, html`${searchOn ? 'Go on' : newestFirst ? 'Older' : 'Newer'}${icon('right')}`)}
      </footer>
      ${commands(readCommand(request), curl(SEARCH, {...request, maxValueBytes: undefined, maxScanMs: undefined, decode: isDecoded(search.topic) || undefined}))}`;
  });
}

/** @param {string | false} href @param {View} label */
const step = (href, label) => html`<button type="button" aria-disabled=${!href} @click=${() => href && go(href)}>${label}</button>`;

/** @param {Api['Topic']} topic @param {Search} search */
function tail(topic, search) {
  const key = `tail ${topic.partitions[0]?.groupId} ${JSON.stringify(search)}`;
  const ask = (/** @type {AbortSignal} */ signal) =>
    advance(/** @type {import('../core/tail.js').Tail | undefined} */ (latest(key)), more => searchRecords({...search, ...more}, {signal}));
  const source = load(key, ask, {everyMs: 500});
  if (source.error && !source.data) {
    return failed(source.error);
  }
  return loaded(source, ({records: rows, skipped, undecodable, partitions}) => html`
    <div class="tail">
      ${isPaused() ? status('warn', 'Paused') : source.error ? status('bad', 'Waiting for an answer') : status('info', 'Following')}
      <span class="note">${plural(rows.length, 'row')}, the newest first; up to ${count(TAIL_ROWS)} are kept</span>
      ${skipped > 0n ? tag(`${count(skipped)} skipped to keep up`, 'warn') : nothing}
      ${undecodable ? tag('undecodable records left out', 'warn') : nothing}
      ${rows.length > 0 ? downloadRecords(search.topic, rows) : nothing}
      <a class="button" href=${linkWith({paused: !isPaused()})}>${icon(isPaused() ? 'play' : 'pause')}${isPaused() ? 'Resume' : 'Pause'}</a>
    </div>
    ${tableBar(rows)}
    ${gaps(partitions)}
    ${rows.length > 0 ? recordTable(rows) : empty('Waiting for records', isFiltered(search) ? 'Those that match will appear here.' : 'They will appear here as they are committed.')}
    ${commands(search.contains === undefined && quorate('tail', [place(search)], {last: FIRST_ROWS, key: typedKey(search), header: search.header, freshness: freshness(search)}))}`);
}

/** @param {import('../core/api.js').Refusal} error */
const failed = error => html`
  ${broken(error)}
  ${error.passing && error.status > 0 && !consistency() ? html`<p class="instead"><a class="button" href=${linkWith({local: true})}>Read from a replica that may lag</a></p>` : nothing}`;

/** What a search could not cover. @param {Api['PartitionCoverage'][]} partitions */
function gaps(partitions) {
  const missing = partitions.filter(each => each.refusal ?? !each.reached);
  const undecodable = partitions.reduce((sum, each) => sum + BigInt(each.undecodableRecords), 0n);
  const first = missing.find(each => each.refusal) ?? missing[0];
  const [held, ...alsoHeld] = partitions.filter(each => each.stableOffset !== undefined);
  return first || held || undecodable > 0n ? html`
    <div class="padded stack">
      ${first ? notice('warn', `Records of partition ${first.partition}${missing.length > 1 ? ` and ${count(missing.length - 1)} more` : ''} are missing here. ${sentence(first.refusal?.message ?? 'the search ended before an answer came')}`) : nothing}
      ${held ? notice('info', `An open transaction holds back the records of partition ${held.partition} from offset ${held.stableOffset} on${alsoHeld.length > 0 ? `, as in ${count(alsoHeld.length)} more` : ''}.`) : nothing}
      ${undecodable > 0n ? notice('warn', `Left out: ${plural(undecodable, 'record')} in batches that cannot be decoded.`) : nothing}
    </div>` : nothing;
}

/** @param {Search} search @param {boolean} logIsEmpty @param {boolean} more */
function nothingFound(search, logIsEmpty, more) {
  if (logIsEmpty) {
    return search.topic.startsWith('@') ? empty('No records yet') : empty('No records yet', 'Append the first:', `echo hello | ${quorate('append', [place(search)])}`);
  }
  if (more) {
    return empty('Nothing found so far', 'One search reads only a part of a large topic. Go on to search the next part.');
  }
  return isFiltered(search) ? empty('No record matches', `A key must be equal, and case matters.${isDecoded(search.topic) ? ' A search compares the stored bytes, not their JSON.' : ''}`) : empty('No records from here on');
}

/** @param {Search} search */
const place = ({topic, partitions}) => [topic, ...(partitions ?? [])].join('/');

/** @param {Search} search */
const freshness = search => search.consistency && 'local';

/** The command line has neither cursors nor a search in values. @param {Search} request */
function readCommand(request) {
  const {header, contains, cursor, backwards, offset, appendTimeMs, timestampMs, limit} = request;
  const time = timestampMs ?? appendTimeMs;
  const range = backwards ? {last: limit} : {from: offset ?? (time && new Date(Number(time)).toJSON()) ?? undefined, by: timestampMs && 'timestamp', limit};
  return (contains ?? cursor) === undefined && quorate('read', [place(request)], {...range, key: typedKey(request), header, freshness: freshness(request), output: 'wide'});
}

/** @param {(string | false)[]} all */
const commands = (...all) => (all.some(Boolean) ? html`
  <details class="terminal"><summary class="note">The same in a terminal</summary>${all.map(each => (each ? command(each) : nothing))}</details>` : nothing);
