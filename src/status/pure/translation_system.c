/*
 * translation_system.c: the Chinese for texts that have no format in the source, such as those of strerror().
 */
#include "status/pure/translation.h"

const HaTranslation ha_translations_system[] = {
	/* These are the texts of strerror(). */
	{"Address already in use", "地址已被占用"},
	{"Broken pipe", "连接已断开"},
	{"Cannot allocate memory", "无法分配内存"},
	{"Cannot assign requested address", "本机没有该地址"},
	{"Connection refused", "连接被拒绝"},
	{"Connection reset by peer", "连接被对方重置"},
	{"Connection timed out", "连接超时"},
	{"Device or resource busy", "设备或资源正忙"},
	{"Directory not empty", "目录不为空"},
	{"Disk quota exceeded", "超出磁盘配额"},
	{"File exists", "文件已存在"},
	{"File name too long", "文件名过长"},
	{"File too large", "文件过大"},
	{"Input/output error", "I/O 错误"},
	{"Invalid argument", "参数无效"},
	{"Invalid cross-device link", "不能跨文件系统操作"},
	{"Is a directory", "这是一个目录"},
	{"Network is unreachable", "网络不可达"},
	{"No route to host", "没有到该主机的路由"},
	{"No space left on device", "磁盘空间不足"},
	{"No such file or directory", "文件或目录不存在"},
	{"No such process", "进程不存在"},
	{"Not a directory", "不是目录"},
	{"Operation not permitted", "不允许该操作"},
	{"Permission denied", "权限不足"},
	{"Read-only file system", "文件系统只读"},
	{"Resource temporarily unavailable", "资源暂时不可用"},
	{"Stale file handle", "文件句柄已失效"},
	{"Too many open files", "打开的文件过多"},

	/* These texts come from the resolver and from OpenSSL. */
	{"Name or service not known", "无法解析该名称"},
	{"Temporary failure in name resolution", "名称解析暂时失败"},
	{"certificate has expired", "证书已过期"},
	{"certificate verify failed", "证书验证失败"},
	{"hostname mismatch", "主机名与证书不符"},
	{"self-signed certificate", "自签名证书"},
	{"unable to get local issuer certificate", "找不到签发证书的 CA"},

	/* The SQL function drill_record() joins these texts from parts. */
	{"kill of %s", "对 %1 注入 kill 故障"},
	{"freeze of %s", "对 %1 注入 freeze 故障"},
	{"partition of %s", "对 %1 注入 partition 故障"},
	{"switchover of %s", "对 %1 执行计划切换"},
	{"%s took over, no writes for %d ms, %d commits lost", "%1 已接管，中断写入 %2 毫秒，丢失 %3 个提交"},
	{NULL, NULL},
};
