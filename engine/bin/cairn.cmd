@echo off
rem The operator's command line on Windows. See cairn --help.
setlocal
call "%~dp0launcher.cmd" engine
if errorlevel 1 exit /b 1
%CAIRN_JAVA% %CAIRN_JVM_OPTS% io.cairn.engine.cli.CairnCli %*
exit /b %ERRORLEVEL%
