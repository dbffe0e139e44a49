// Calls the public HTTP API. Numbers of 64 bits stay the strings that the node sent; compute with them as BigInt.

const READ_TIMEOUT_MS = 8_000;
const CHANGE_TIMEOUT_MS = 35_000;

/** A refusal by a node, or the lack of an answer, which has the status 0. */
export class Refusal extends Error {
  /** @param {number} status @param {Partial<Api['Refusal']['error']>} error */
  constructor(status, error) {
    super(error.message);
    this.status = status;
    this.reason = error.reason ?? 'UNAVAILABLE';
    this.metadata = error.metadata ?? {};
    this.retryable = error.retryable === true;
    /** Whether the refusal says nothing about the request itself, so that an older answer is still the best there is. */
    this.passing = status === 0 || status === 429 || status >= 500 || this.retryable;
  }

  /** @param {unknown} failure */
  static of(failure) {
    if (failure instanceof Refusal) {
      return failure;
    }
    const late = failure instanceof DOMException && failure.name === 'TimeoutError';
    return new Refusal(0, {message: late ? 'the node did not answer in time' : 'the node cannot be reached'});
  }
}

export const connection = {
  /** The login, while the cluster cannot turn it into a cookie. It is never stored. */
  authorization: '',
  /** Whether `quorate dev` serves this page. */
  dev: false,
  onUnauthenticated() {},
  /**
   * Renews the cookies of single sign-on if that is due, or if they are older than a call that was sent at `refusedMs` and refused.
   * Returns whether there is such a login.
   *
   * @type {(refusedMs?: number) => Promise<boolean>}
   */
  renew: async () => false,
};

/**
 * Puts each field of a request where its route takes it: in the path, the query or the body.
 *
 * @param {string} route such as 'GET /v1/topics/{topic}'
 * @param {object} request
 */
export function encode(route, request) {
  const [method = '', template = ''] = route.split(' ');
  const fields = new Map(Object.entries(request).filter(([, value]) => value !== undefined));
  const path = template.replace(/\{(\w+)\}/g, (_, name) => {
    const value = fields.get(name);
    fields.delete(name);
    return encodeURIComponent(value ?? '');
  });
  // The address is relative, so that a proxy may add a prefix.
  const url = new URL(`..${path}`, location.href);
  // The login has all that it needs in a header, and refuses a body.
  if ((method === 'POST' || method === 'PATCH') && route !== 'POST /v1/login') {
    return {method, url, body: JSON.stringify(Object.fromEntries(fields))};
  }
  fields.forEach((value, name) => [value].flat().forEach(each => url.searchParams.append(name, each)));
  return {method, url, body: undefined};
}

/**
 * Sends a request, and returns the response if it is a success. Throws a Refusal otherwise.
 *
 * @template {Route} R
 * @param {R} route
 * @param {RequestOf<R>} request
 * @param {{signal?: AbortSignal, headers?: Record<string, string>}} options
 */
export async function send(route, request, {signal, headers} = {}) {
  // A browser resolves these names as steps in the path, so the request would reach another route.
  if (Object.entries(request).some(([name, value]) => route.includes(`{${name}}`) && (value === '.' || value === '..'))) {
    throw new Refusal(400, {reason: 'INVALID_ARGUMENT', message: 'a browser cannot send the names "." and ".."; use the command line'});
  }
  const {method, url, body} = encode(route, request);
  const all = {
    'Quorate-Console': '1',
    ...(body && {'Content-Type': 'application/json'}),
    ...(connection.authorization && {Authorization: connection.authorization}),
    ...headers,
  };
  const attempt = () => fetch(url, {method, body, signal, headers: all, cache: 'no-store'}).catch(failure => {
    throw Refusal.of(failure);
  });
  // A password that the user has just typed says nothing about the login, and neither does an issuer's refusal.
  const usesLogin = !headers?.Authorization && !route.includes(' /v1/login');
  const sentMs = Date.now();
  if (usesLogin) {
    // No call waits for this, so that a silent issuer does not slow the console down.
    void connection.renew();
  }
  const first = await attempt();
  const response = first.status === 401 && usesLogin && await connection.renew(sentMs) ? await attempt() : first;
  connection.dev ||= response.headers.has('Quorate-Dev');
  if (response.ok) {
    return response;
  }
  const answer = await response.json().catch(() => undefined);
  if (response.status === 401 && usesLogin) {
    connection.onUnauthenticated();
  }
  throw new Refusal(response.status, answer?.error ?? {message: `the server answered with status ${response.status}`});
}

/**
 * Sends a request, and returns its answer. Throws a Refusal otherwise.
 *
 * @template {Route} R
 * @param {R} route
 * @param {RequestOf<R>} request
 * @param {{signal?: AbortSignal, headers?: Record<string, string>, timeoutMs?: number}} options
 * @returns {Promise<AnswerOf<R>>}
 */
export async function call(route, request, {signal, headers, timeoutMs} = {}) {
  const timeout = AbortSignal.timeout(timeoutMs ?? (route.startsWith('GET') ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS));
  const response = await send(route, request, {headers, signal: signal ? AbortSignal.any([signal, timeout]) : timeout});
  return response.json().catch(failure => {
    throw Refusal.of(failure);
  });
}

/** Yields the lines of a response, as many at a time as have arrived. @param {Response} response */
export async function* lines(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const whole = chunk.value.split('\n');
    whole[0] = rest + whole[0];
    rest = whole.pop() ?? '';
    yield whole;
  }
}

/** A value for `requestId` or `Idempotency-Key`. Pages over plain HTTP have no `crypto.randomUUID`. */
export const newRequestId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0')).join('');
