/*
 * translation_inspect.c: the Chinese for index advice, and for the reasons why a part of a report is missing.
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_inspect[] = {
	/* The report shows this advice when it offers no statement for a missing index. */
	{"real parameter values may use index %s: run EXPLAIN with real values; if that index is not used, an index "
	 "on (%s) would help",
	 "实际的参数值可能会用到索引 %1：请用实际值执行 EXPLAIN；若未使用该索引，可在 (%2) "
	 "上创建索引"},
	{"no statement is offered because it would not be safe to paste: a name contains a control character, a "
	 "backslash or a semicolon, or requires client_encoding UTF8",
	 "名称中含有控制字符、反斜杠或分号，或需要 client_encoding 为 UTF8，直接粘贴不安全，"
	 "因此不提供语句"},
	{"the table seems almost empty now, and the planner would record that size: create an index on (%s) "
	 "CONCURRENTLY when the table is filled",
	 "该表目前几乎为空，优化器会记下当前的大小：请在表中有数据时用 CONCURRENTLY 在 (%1) "
	 "上创建索引"},
	{"create an index on (%s) CONCURRENTLY on each partition: creating it on the parent table would block "
	 "writes",
	 "请用 CONCURRENTLY 在每个分区的 (%1) 上创建索引：直接在父表上创建会阻塞写入"},
	{"the index would reject values larger than 2 kB; if there will never be any, run CREATE INDEX CONCURRENTLY "
	 "ON %s (%s)",
	 "该索引会拒绝超过 2 kB 的值；若确定不会出现这样的值，请执行 CREATE INDEX "
	 "CONCURRENTLY ON %1 (%2)"},
	{"run EXPLAIN ANALYZE with real values; if the filter removes many rows: %s",
	 "请用实际值执行 EXPLAIN ANALYZE；若过滤条件排除了大量的行：%1"},
	{"other schemas have a table of the same name, and a session may set its own search_path; if the statement "
	 "uses this table, run %s",
	 "其他模式中有同名的表，而会话可能自行设置 search_path；若语句使用的确实是这张表，请执行 %1"},
	{"an execution reads only %.0f blocks on average: run EXPLAIN with real values; if that plan reads the "
	 "whole table: %s",
	 "平均每次执行只读取 %1 个块：请用实际值执行 EXPLAIN；若该计划会扫描全表：%2"},
	{"the planner would not use such an index", "优化器不会使用这样的索引"},

	/* The report shows these reasons in place of a plan. */
	{"the statement is a utility command, which has no plan", "该语句是实用命令，没有执行计划"},
	{"the query text contains %d statements", "查询文本包含 %1 条语句"},
	{"planning took longer than %d s", "生成执行计划的时间超过 %1 秒"},
	{"%s: pg_stat_statements replaced constants with parameters, so two equal expressions now differ; the "
	 "statement could be planned if GROUP BY or ORDER BY used the column's number or name",
	 "%1：pg_stat_statements 把常量换成了参数，使原本相同的两个表达式不再相同；若 "
	 "GROUP BY 或 ORDER BY 使用列的序号或名称，即可生成执行计划"},
	{"%s: the cause may be the type of a parameter that replaces a constant", "%1：原因可能是替代常量的参数类型不对"},
	{"planning the statement would execute function %s, which is not allowed",
	 "为该语句生成执行计划会执行函数 %1，这是不允许的"},
	{"planning the statement could connect to another server, because it uses foreign table %s",
	 "该语句使用了外部表 %1，生成执行计划时可能连接其他服务器"},
	{"planning the statement would execute a query, which is not allowed",
	 "为该语句生成执行计划会执行查询，这是不允许的"},
	{"planning the statement would execute a command, which is not allowed",
	 "为该语句生成执行计划会执行命令，这是不允许的"},
	{"showing the plan could execute a function, to read the initial value of aggregate %s",
	 "显示执行计划时需要读取聚合函数 %1 的初始值，这可能执行某个函数"},
	{"%s: it may be a temporary table, or have been dropped or renamed", "%1：它可能是临时表，或已被删除、重命名"},
	{"%s: the table may have changed, or the name is a variable of a function",
	 "%1：表结构可能已变更，或该名称是函数中的变量"},
	{"%s: the text that pg_stat_statements keeps is not valid SQL", "%1：pg_stat_statements 保存的文本不是有效的 SQL"},
	{"another session holds a lock on a table or index of the statement", "该语句用到的表或索引正被其他会话锁定"},
	{"a generic plan would lock more than %d tables and indexes; call haops.explain() to plan it",
	 "生成通用计划需要锁定超过 %1 个表和索引；请调用 haops.explain() 查看执行计划"},
	{"the reason could quote a constant of the statement, so only haops.explain() shows it",
	 "具体原因可能含有语句中的常量，请用 haops.explain() 查看"},
	{"the statement ran in a database that was dropped", "执行该语句的数据库已被删除"},
	{"the statement ran in database \"%s\": connect to that database",
	 "该语句是在数据库 \"%1\" 中执行的：请连接该数据库"},
	{"the role that ran the statement was dropped", "执行该语句的角色已被删除"},
	{"a superuser ran the statement: only a superuser can see its plan",
	 "该语句由超级用户执行：只有超级用户能查看其执行计划"},
	{"pg_stat_statements no longer has the text of the statement", "pg_stat_statements 中已没有该语句的文本"},

	/* The note of a plan lists these assumptions. */
	{"the application is assumed to have schema \"%s\" in its search_path", "假定应用的 search_path 中包含模式 \"%1\""},
	{"planned in schema \"%s\", one of %d that have these names, but the application may use another one",
	 "有 %2 个模式包含这些名称，此计划基于模式 \"%1\"，应用实际使用的可能是其他模式"},
	{"$%d is assumed to be of type %s", "假定 $%1 的类型为 %2"},
	{"further parameters with an assumed type: %d", "另有 %1 个参数的类型是假定的"},
	{"parameters compared with an integer are assumed to be integers: a value such as 5.0 would not use an index",
	 "假定与整数比较的参数也是整数：5.0 这样的值不会使用索引"},
	{"expressions that resemble a GROUP BY expression are assumed to have the same constants",
	 "假定与 GROUP BY 表达式相似的表达式使用相同的常量"},

	/* These errors can stop a check, a section of the report or an alert rule. */
	{"no statement has the queryid %lld", "没有 queryid 为 %1 的语句"},
	{"pg_stat_statements is not installed in database \"%s\"", "数据库 \"%1\" 中没有安装 pg_stat_statements"},
	{"%s is not in shared_preload_libraries: no samples are taken", "shared_preload_libraries 中没有 %1：不会进行采样"},
	{"the period must end after it begins", "时段的结束时间必须晚于开始时间"},
	{"the history of this period has too many distinct rows", "该时段的历史记录中不同的行太多"},
	{"reading the history was canceled", "读取历史记录已被取消"},
	{"lock waits have not been sampled for more than a minute", "已超过一分钟没有对锁等待采样"},
	{"role haops_alerts cannot see the sessions of other roles: run GRANT pg_read_all_stats TO pg_monitor",
	 "角色 haops_alerts 看不到其他角色的会话：请执行 GRANT "
	 "pg_read_all_stats TO pg_monitor"},

	/* These errors come from background workers in other databases. */
	{"could not terminate an earlier background worker in this database", "无法终止该数据库中先前的后台工作进程"},
	{"no background worker slot is free; raise max_worker_processes",
	 "没有空闲的后台工作进程槽位；请调大 max_worker_processes"},
	{"stopped after a crash of the server; haops.retry_monitoring() tries again",
	 "因服务器崩溃而停止；执行 haops.retry_monitoring() 可重试"},
	{"the background worker timed out", "后台工作进程超时"},
	{"the background worker could not connect to the database; a system catalog may be locked",
	 "后台工作进程无法连接数据库；可能有系统表被锁定"},
	{"the background worker exited unexpectedly; see the server log", "后台工作进程意外退出；请查看服务器日志"},
	{"the background worker in database \"%s\" exited unexpectedly; see the server log",
	 "数据库 \"%1\" 中的后台工作进程意外退出；请查看服务器日志"},
	{"other sessions are running reports, and did not finish within %d s", "其他会话正在生成报告，且未在 %1 秒内完成"},
	{"database \"%s\" is being dropped, renamed or copied", "数据库 \"%1\" 正在被删除、重命名或复制"},
	{"database \"%s\" did not answer within %d s", "数据库 \"%1\" 未在 %2 秒内应答"},
	{"pg_haops is not loaded", "pg_haops 未加载"},
	{NULL, NULL},
};
