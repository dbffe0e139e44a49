// A dashboard as JSON, in the types that Grafana generates from its schemas.
import type * as grafana from '@grafana/grafana-foundation-sdk/dashboard';
import type * as prometheus from '@grafana/grafana-foundation-sdk/prometheus';

/** JSON has the values of enumerations, and no methods. */
type Json<T> = T extends string ? `${T}`
  : T extends readonly (infer Item)[] ? Json<Item>[]
  : T extends object ? { [Key in keyof T as Key extends `_implements${string}` ? never : Key]: Json<T[Key]> }
  : T;

/** Grafana leaves the type and the queries of a panel to plugins. */
type Panel = Omit<grafana.Panel, 'type' | 'targets'> & { type: 'stat' | 'timeseries'; targets: prometheus.Dataquery[] };

export type Dashboard = Json<Omit<grafana.Dashboard, 'panels'> & { panels: Panel[] }>;
