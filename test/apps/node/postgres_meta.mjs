// postgres-meta, the introspection behind Supabase's dashboard, as a library: it opens no port and reports to nobody.
// With the name of a list as its argument, such as "tables" or "tables columns", it prints the seconds that reading it
// takes. Otherwise it changes the schema, and prints all lists.
import PostgresMeta from "./node_modules/@supabase/postgres-meta/dist/lib/PostgresMeta.js";

const meta = new PostgresMeta({ connectionString: process.env.DATABASE_URL, max: 1 });
// What each server numbers or measures in its own way.
const OWN = /^(id|.*_id|bytes|size|(live|dead)_rows_estimate|(return_|)type_ids?|collation|class|is_updatable)$/;

async function data(call) {
  const { data, error } = await call;
  if (error) throw new Error(error.message);
  return data;
}

function shown(value) {
  if (Array.isArray(value)) return `[${value.map(shown).sort()}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  return `{${Object.entries(value).filter(([key]) => !OWN.test(key)).map(([key, v]) => `${key}: ${shown(v)}`)}}`;
}

if (process.argv.length > 2) {
  await data(meta.query("SELECT 1"));
  const begin = performance.now();
  await data(meta[process.argv[2]].list({ includeColumns: process.argv[3] === "columns" }));
  console.log((performance.now() - begin) / 1000);
} else {
  const table = await data(meta.tables.create({ name: "made", comment: "by postgres-meta" }));
  await data(meta.columns.create({ table_id: table.id, name: "n", type: "int8", is_identity: true, is_primary_key: true }));
  const column = await data(meta.columns.create({ table_id: table.id, name: "t", type: "text", default_value: "x", check: "t <> ''" }));
  await data(meta.columns.update(column.id, { is_nullable: false, is_unique: true, check: "t <> 'y'" }));
  await data(meta.tables.update(table.id, { name: "changed", rls_enabled: true }));
  await data(meta.policies.create({ name: "some", table: "changed", definition: "n > 0" }));
  for (const name of ["config", "extensions", "roles"]) await data(meta[name].list({}));
  await data(meta.version.retrieve());
  // sherd's extensions are built in, so they lack the C functions and storage types of PostgreSQL's.
  const members = new Set((await data(meta.query("SELECT objid FROM pg_depend WHERE deptype = 'e'"))).map((row) => row.objid));
  for (const name of ["schemas", "tables", "columns", "views", "materializedViews", "foreignTables", "indexes", "relationships",
                      "functions", "triggers", "policies", "types", "publications", "tablePrivileges", "columnPrivileges"]) {
    const objects = (await data(meta[name].list({}))).filter((o) => !["functions", "types"].includes(name) || !members.has(o.id));
    for (const line of objects.map(shown).sort()) console.log(name, line.replace('"gbtreekey8"', '"integer"'));
  }
  await data(meta.tables.remove(table.id));
}
await meta.end();
