// The types that all pages share. Those of the API come from the node's OpenAPI description; see tools/types.js.
import type {components, paths} from './target/openapi';

type Method = 'get' | 'post' | 'patch' | 'delete';
type Loose<T> = T extends unknown[] ? Loose<T[number]>[] : T extends object ? {[K in keyof T]?: Loose<T[K]>} : T;
type Part<T, K extends string> = T extends {[key in K]?: infer V} ? ([NonNullable<V>] extends [never] ? {} : NonNullable<V>) : {};
type Json<T> = Part<Part<T, 'content'>, 'application/json'>;

type Described = {
  [R in {[P in keyof paths]: {[M in Method]: paths[P][M] extends undefined ? never : [M, P]}[Method]}[keyof paths] as `${Uppercase<R[0]>} ${R[1]}`]: paths[R[1]][R[0]];
};

type Public = {
  [R in keyof Described]: {
    request: Part<Part<Described[R], 'parameters'>, 'path'> & Part<Part<Described[R], 'parameters'>, 'query'> & Loose<Json<Part<Described[R], 'requestBody'>>>;
    answer: Described[R] extends {responses: {200: infer Success}} ? Json<Success> : never;
  };
};

/** The routes of the login, and those that only `quorate dev` has. */
type Undescribed = {
  'POST /v1/login': {request: {}; answer: {user: string; cookie: boolean; message?: string}};
  'POST /v1/login/code': {request: {issuer: string; code: string; verifier: string; redirectUri: string}; answer: {validForSeconds: number; renewable: boolean}};
  'POST /v1/login/renewal': {request: {}; answer: {validForSeconds: number; renewable: boolean}};
  'DELETE /v1/login': {request: {}; answer: {revoked: boolean; message?: string}};
  'GET /v1/dev': {request: {}; answer: DevState};
  'POST /v1/dev/heal': {request: {}; answer: DevState};
  'POST /v1/dev/kill-leader': {request: {topic?: string; partition?: number}; answer: DevState};
  'POST /v1/dev/writer': {request: {recordsPerSecond?: number}; answer: DevState};
  'DELETE /v1/dev/writer': {request: {}; answer: DevState};
} & Record<`POST /v1/dev/${'kill' | 'pause' | 'resume' | 'isolate' | 'restart'}`, {request: {nodeId: number}; answer: DevState}>;

type Routes = Undescribed & Omit<Public, keyof Undescribed>;

declare global {
  /** The messages of the API by name, such as `Api['Topic']`. */
  type Api = components['schemas'];
  /** A method and a path, such as 'GET /v1/topics/{topic}'. */
  type Route = keyof Routes;
  /** The fields of path, query and body together. */
  type RequestOf<R extends Route> = Routes[R]['request'];
  type AnswerOf<R extends Route> = Routes[R]['answer'];

  /** What a template can show. */
  type View = import('lit-html').TemplateResult | string | number | symbol | undefined | View[];
  type FieldEvent = Event & {target: HTMLInputElement};

  interface DevState {
    nodes: {nodeId: number; pid: number; state: 'running' | 'paused' | 'dead'; isolated: boolean}[];
    writer: {running: boolean; topic: string; partition: number; error: string} & Record<
      'recordsPerSecond' | 'sent' | 'acknowledged' | 'failed' | 'readBack' | 'lost' | 'duplicated' | 'longestPauseMs' | 'pauseMs',
      number
    >;
    message?: string;
    command?: string;
    nodeId?: number;
  }
}
