// Names the queues that may lose work when records of a topic are deleted, as the command does.
import {plural} from './format.js';

/** @param {Api['ListQueueSummariesResponse'] | undefined} page the queues of the topic, if the node has listed them */
export function unfinishedWork(page) {
  if (!page) {
    return ['The node has not said whether a queue has unfinished records in this topic.'];
  }
  return page.queues.flatMap(({name, counts, unknownPartitions}) => {
    const records = [counts?.waiting, counts?.running, counts?.delayed, counts?.unsentDeadLetters].reduce((sum, each) => sum + BigInt(each ?? 0), 0n);
    const has = unknownPartitions ? 'may have unfinished records' : records > 0n && `has ${plural(records, 'unfinished record')}`;
    return has ? [`The queue ${name} ${has} in this topic; a trim or a deletion takes them, and retention only if the queue opts out.`] : [];
  });
}
