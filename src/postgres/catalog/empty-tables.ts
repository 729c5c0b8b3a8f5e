/**
 * The catalog tables that never have rows: the server has no indexes, constraints, views, triggers or statistics to list. Tools still
 * join them and count their rows, so they have the columns of PostgreSQL 15, in the form of `CatalogDefinition.columns`.
 */

const TABLE_STATISTICS = `relid:int schemaname relname seq_scan:bigint seq_tup_read:bigint idx_scan:bigint idx_tup_fetch:bigint
    n_tup_ins:bigint n_tup_upd:bigint n_tup_del:bigint n_tup_hot_upd:bigint n_live_tup:bigint n_dead_tup:bigint
    n_mod_since_analyze:bigint n_ins_since_vacuum:bigint last_vacuum:timestamptz last_autovacuum:timestamptz last_analyze:timestamptz
    last_autoanalyze:timestamptz vacuum_count:bigint autovacuum_count:bigint analyze_count:bigint autoanalyze_count:bigint`

export const EMPTY_IN_PG_CATALOG: Readonly<Record<string, string>> = {
  pg_aggregate: `aggfnoid:int aggkind aggnumdirectargs:smallint aggtransfn:int aggfinalfn:int aggcombinefn:int aggserialfn:int
    aggdeserialfn:int aggmtransfn:int aggminvtransfn:int aggmfinalfn:int aggfinalextra:bool aggmfinalextra:bool aggfinalmodify
    aggmfinalmodify aggsortop:int aggtranstype:int aggtransspace:int aggmtranstype:int aggmtransspace:int agginitval aggminitval`,
  pg_am: 'oid:int amname amhandler:int amtype',
  pg_amop: `oid:int amopfamily:int amoplefttype:int amoprighttype:int amopstrategy:smallint amoppurpose amopopr:int amopmethod:int
    amopsortfamily:int`,
  pg_amproc: 'oid:int amprocfamily:int amproclefttype:int amprocrighttype:int amprocnum:smallint amproc:int',
  pg_attrdef: 'oid:int adrelid:int adnum:smallint adbin',
  pg_auth_members: 'roleid:int member:int grantor:int admin_option:bool',
  pg_available_extensions: 'name default_version installed_version comment',
  pg_cast: 'oid:int castsource:int casttarget:int castfunc:int castcontext castmethod',
  pg_collation: `oid:int collname collnamespace:int collowner:int collprovider collisdeterministic:bool collencoding:int collcollate
    collctype colliculocale collversion`,
  pg_constraint: `oid:int conname connamespace:int contype condeferrable:bool condeferred:bool convalidated:bool conrelid:int
    contypid:int conindid:int conparentid:int confrelid:int confupdtype confdeltype confmatchtype conislocal:bool coninhcount:int
    connoinherit:bool conkey:int[] confkey:int[] conpfeqop:int[] conppeqop:int[] conffeqop:int[] confdelsetcols:int[] conexclop:int[]
    conbin`,
  pg_conversion:
    'oid:int conname connamespace:int conowner:int conforencoding:int contoencoding:int conproc:int condefault:bool',
  pg_cursors: 'name statement is_holdable:bool is_binary:bool is_scrollable:bool creation_time:timestamptz',
  pg_db_role_setting: 'setdatabase:int setrole:int setconfig:text[]',
  pg_default_acl: 'oid:int defaclrole:int defaclnamespace:int defaclobjtype defaclacl:text[]',
  pg_depend: 'classid:int objid:int objsubid:int refclassid:int refobjid:int refobjsubid:int deptype',
  pg_enum: 'oid:int enumtypid:int enumsortorder:real enumlabel',
  pg_event_trigger: 'oid:int evtname evtevent evtowner:int evtfoid:int evtenabled evttags:text[]',
  pg_extension:
    'oid:int extname extowner:int extnamespace:int extrelocatable:bool extversion extconfig:int[] extcondition:text[]',
  pg_foreign_data_wrapper:
    'oid:int fdwname fdwowner:int fdwhandler:int fdwvalidator:int fdwacl:text[] fdwoptions:text[]',
  pg_foreign_server: 'oid:int srvname srvowner:int srvfdw:int srvtype srvversion srvacl:text[] srvoptions:text[]',
  pg_foreign_table: 'ftrelid:int ftserver:int ftoptions:text[]',
  pg_index: `indexrelid:int indrelid:int indnatts:smallint indnkeyatts:smallint indisunique:bool indnullsnotdistinct:bool
    indisprimary:bool indisexclusion:bool indimmediate:bool indisclustered:bool indisvalid:bool indcheckxmin:bool indisready:bool
    indislive:bool indisreplident:bool indkey:int[] indcollation:int[] indclass:int[] indoption:int[] indexprs indpred`,
  pg_indexes: 'schemaname tablename indexname tablespace indexdef',
  pg_inherits: 'inhrelid:int inhparent:int inhseqno:int inhdetachpending:bool',
  pg_language: `oid:int lanname lanowner:int lanispl:bool lanpltrusted:bool lanplcallfoid:int laninline:int lanvalidator:int
    lanacl:text[]`,
  pg_largeobject_metadata: 'oid:int lomowner:int lomacl:text[]',
  pg_locks: `locktype database:int relation:int page:int tuple:smallint virtualxid transactionid:int classid:int objid:int
    objsubid:smallint virtualtransaction pid:int mode granted:bool fastpath:bool waitstart:timestamptz`,
  pg_matviews: 'schemaname matviewname matviewowner tablespace hasindexes:bool ispopulated:bool definition',
  pg_opclass:
    'oid:int opcmethod:int opcname opcnamespace:int opcowner:int opcfamily:int opcintype:int opcdefault:bool opckeytype:int',
  pg_operator: `oid:int oprname oprnamespace:int oprowner:int oprkind oprcanmerge:bool oprcanhash:bool oprleft:int oprright:int
    oprresult:int oprcom:int oprnegate:int oprcode:int oprrest:int oprjoin:int`,
  pg_opfamily: 'oid:int opfmethod:int opfname opfnamespace:int opfowner:int',
  pg_partitioned_table: `partrelid:int partstrat partnatts:smallint partdefid:int partattrs:int[] partclass:int[] partcollation:int[]
    partexprs`,
  pg_policies: 'schemaname tablename policyname permissive roles:text[] cmd qual with_check',
  pg_policy: 'oid:int polname polrelid:int polcmd polpermissive:bool polroles:int[] polqual polwithcheck',
  pg_prepared_statements: `name statement prepare_time:timestamptz parameter_types:int[] from_sql:bool generic_plans:bigint
    custom_plans:bigint`,
  pg_prepared_xacts: 'transaction:int gid prepared:timestamptz owner database',
  pg_publication: `oid:int pubname pubowner:int puballtables:bool pubinsert:bool pubupdate:bool pubdelete:bool pubtruncate:bool
    pubviaroot:bool`,
  pg_publication_namespace: 'oid:int pnpubid:int pnnspid:int',
  pg_publication_rel: 'oid:int prpubid:int prrelid:int prqual prattrs:int[]',
  pg_range:
    'rngtypid:int rngsubtype:int rngmultitypid:int rngcollation:int rngsubopc:int rngcanonical:int rngsubdiff:int',
  pg_replication_slots: 'slot_name plugin slot_type datoid:int database temporary:bool active:bool active_pid:int',
  pg_rewrite: 'oid:int rulename ev_class:int ev_type ev_enabled is_instead:bool ev_qual ev_action',
  pg_rules: 'schemaname tablename rulename definition',
  pg_seclabel: 'objoid:int classoid:int objsubid:int provider label',
  pg_seclabels: 'objoid:int classoid:int objsubid:int objtype objnamespace:int objname provider label',
  pg_sequence: `seqrelid:int seqtypid:int seqstart:bigint seqincrement:bigint seqmax:bigint seqmin:bigint seqcache:bigint
    seqcycle:bool`,
  pg_sequences: `schemaname sequencename sequenceowner data_type:int start_value:bigint min_value:bigint max_value:bigint
    increment_by:bigint cycle:bool cache_size:bigint last_value:bigint`,
  pg_shdepend: 'dbid:int classid:int objid:int objsubid:int refclassid:int refobjid:int deptype',
  pg_shdescription: 'objoid:int classoid:int description',
  pg_shseclabel: 'objoid:int classoid:int provider label',
  pg_stat_all_tables: TABLE_STATISTICS,
  pg_stat_user_indexes: `relid:int indexrelid:int schemaname relname indexrelname idx_scan:bigint idx_tup_read:bigint
    idx_tup_fetch:bigint`,
  pg_stat_user_tables: TABLE_STATISTICS,
  pg_statio_all_tables: `relid:int schemaname relname heap_blks_read:bigint heap_blks_hit:bigint idx_blks_read:bigint idx_blks_hit:bigint
    toast_blks_read:bigint toast_blks_hit:bigint tidx_blks_read:bigint tidx_blks_hit:bigint`,
  pg_statistic_ext: `oid:int stxrelid:int stxname stxnamespace:int stxowner:int stxstattarget:int stxkeys:int[] stxkind:text[]
    stxexprs`,
  pg_stats: `schemaname tablename attname inherited:bool null_frac:real avg_width:int n_distinct:real most_common_vals
    most_common_freqs:real[] histogram_bounds correlation:real most_common_elems most_common_elem_freqs:real[]
    elem_count_histogram:real[]`,
  pg_subscription: `oid:int subdbid:int subskiplsn subname subowner:int subenabled:bool subbinary:bool substream:bool subtwophasestate
    subdisableonerr:bool subconninfo subslotname subsynccommit subpublications:text[]`,
  pg_trigger: `oid:int tgrelid:int tgparentid:int tgname tgfoid:int tgtype:smallint tgenabled tgisinternal:bool tgconstrrelid:int
    tgconstrindid:int tgconstraint:int tgdeferrable:bool tginitdeferred:bool tgnargs:smallint tgattr:int[] tgargs tgqual tgoldtable
    tgnewtable`,
  pg_ts_config: 'oid:int cfgname cfgnamespace:int cfgowner:int cfgparser:int',
  pg_ts_dict: 'oid:int dictname dictnamespace:int dictowner:int dicttemplate:int dictinitoption',
  pg_ts_parser: 'oid:int prsname prsnamespace:int prsstart:int prstoken:int prsend:int prsheadline:int prslextype:int',
  pg_ts_template: 'oid:int tmplname tmplnamespace:int tmplinit:int tmpllexize:int',
  pg_user_mapping: 'oid:int umuser:int umserver:int umoptions:text[]',
  pg_user_mappings: 'umid:int srvid:int srvname umuser:int usename umoptions:text[]',
  pg_views: 'schemaname viewname viewowner definition',
  pg_statistic: 'starelid:int staattnum:smallint stainherit:bool stanullfrac:real stawidth:int stadistinct:real',
}

export const EMPTY_IN_INFORMATION_SCHEMA: Readonly<Record<string, string>> = {
  check_constraints: 'constraint_catalog constraint_schema constraint_name check_clause',
  constraint_column_usage:
    'table_catalog table_schema table_name column_name constraint_catalog constraint_schema constraint_name',
  key_column_usage: `constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name column_name
    ordinal_position:int position_in_unique_constraint:int`,
  referential_constraints: `constraint_catalog constraint_schema constraint_name unique_constraint_catalog unique_constraint_schema
    unique_constraint_name match_option update_rule delete_rule`,
  sequences: `sequence_catalog sequence_schema sequence_name data_type numeric_precision:int numeric_precision_radix:int
    numeric_scale:int start_value minimum_value maximum_value increment cycle_option`,
  table_constraints: `constraint_catalog constraint_schema constraint_name table_catalog table_schema table_name constraint_type
    is_deferrable initially_deferred enforced nulls_distinct`,
  triggers: `trigger_catalog trigger_schema trigger_name event_manipulation event_object_catalog event_object_schema event_object_table
    action_order:int action_condition action_statement action_orientation action_timing action_reference_old_table
    action_reference_new_table action_reference_old_row action_reference_new_row created`,
  views: `table_catalog table_schema table_name view_definition check_option is_updatable is_insertable_into is_trigger_updatable
    is_trigger_deletable is_trigger_insertable_into`,
  routines: `specific_catalog specific_schema specific_name routine_catalog routine_schema routine_name routine_type data_type
    routine_body routine_definition external_language`,
  parameters:
    'specific_catalog specific_schema specific_name ordinal_position:int parameter_mode parameter_name data_type udt_name',
}
