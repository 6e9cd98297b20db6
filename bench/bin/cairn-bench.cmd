@echo off
rem The benchmarks on Windows, without those that run other products. See cairn-bench --help.
setlocal
call "%~dp0..\..\engine\bin\launcher.cmd" bench\core
if errorlevel 1 exit /b 1
%CAIRN_JAVA% %CAIRN_JVM_OPTS% io.cairn.bench.CairnBench %*
exit /b %ERRORLEVEL%
